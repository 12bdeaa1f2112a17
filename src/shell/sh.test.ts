import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cases } from '../../test/thorough.ts';
import { heredoc, lines, quote, sh } from './sh.ts';

function dash(script: string): string {
  return spawnSync('dash', ['-s'], { input: script, encoding: 'utf8' }).stdout;
}

const word = fc.string({ unit: 'binary', maxLength: 30 }).filter((s) => !s.includes('\0'));

describe('sh', () => {
  it('passes every value to the program as one unchanged word', () => {
    fc.assert(
      fc.property(fc.array(word, { minLength: 1, maxLength: 5 }), (words) => {
        const out = dash(sh`for w in ${words}; do printf '%s\0' "$w"; done`.text);
        expect(out.split('\0').slice(0, -1)).toEqual(words);
      }),
      { numRuns: cases(200) },
    );
  });

  it('passes a text unchanged through a here-document, even if it contains the end marker', () => {
    fc.assert(
      fc.property(word, fc.constantFrom('', 'END\n', 'END_\nEND\n'), (text, trap) => {
        const content = `${trap}${text.replaceAll('\r', '')}`;
        const out = dash(sh`cat ${heredoc(content)}`.text);
        expect(out).toBe(content === '' || content.endsWith('\n') ? content : `${content}\n`);
      }),
      { numRuns: cases(200) },
    );
  });

  it('does not quote words without special characters', () => {
    expect(sh`rm -f ${'/etc/a.conf'} ${3} ${['x=y', 'a b']}`.text).toBe("rm -f /etc/a.conf 3 x=y 'a b'");
  });

  it('inserts Shell unchanged and removes the indentation', () => {
    const inner = sh`
      if true; then
        echo ${'$x'}
      fi
    `;
    expect(sh`${inner} || true`.text).toBe("if true; then\n  echo '$x'\nfi || true");
    expect(lines(sh`a`, sh`b`).text).toBe('a\nb');
  });

  it('writes ${ and ` if the template escapes them', () => {
    expect(sh`echo "\${x:-1}" \`date\``.text).toBe('echo "${x:-1}" `date`');
  });

  it('rejects a NUL character', () => {
    expect(() => quote('a\0b')).toThrow(RangeError);
    expect(() => heredoc('a\0b')).toThrow(RangeError);
  });
});

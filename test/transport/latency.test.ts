import { afterAll, beforeAll, expect, test } from 'vitest';
import { runLocal } from '../../src/ssh/spawned.ts';
import { targetOf, using } from './reach.ts';
import { type Sshd, startSshd } from './sshd.ts';

let sshd: Sshd;

beforeAll(async () => {
  // The + restores the default key exchange, which users have.
  sshd = await startSshd({ config: ['KexAlgorithms +curve25519-sha256'] });
});

afterAll(() => sshd.stop());

async function time(work: () => Promise<unknown>): Promise<number> {
  const from = performance.now();
  await work();
  return performance.now() - from;
}

test('connecting, two scripts and closing take at most 1.5 times as long as `ssh HOST true`', async () => {
  const bare: number[] = [];
  const two: number[] = [];
  const address = `root@${sshd.address}`;
  for (let round = 0; round < 12; round += 1) {
    bare.push(
      await time(() => runLocal(['ssh', '-F', sshd.config, '-p', String(sshd.port), address, 'true'])),
    );
    two.push(
      await time(() =>
        using(targetOf(sshd), async (host) => {
          await host.run('true');
          await host.run('true');
        }),
      ),
    );
  }
  // Compares the fastest of many alternating runs, because other load on the machine only adds time.
  const ratio = Math.min(...two) / Math.min(...bare);
  console.log(
    `ssh HOST true: ${Math.min(...bare).toFixed(0)} ms; openSsh, 2 scripts, close: ${Math.min(...two).toFixed(0)} ms; ratio ${ratio.toFixed(2)}`,
  );
  expect(ratio).toBeLessThan(1.5);
});

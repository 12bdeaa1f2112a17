'use strict';
// Saves the machine code of the bundled command after some commands have run, so that it contains what they need.
// usage: keep-code.cjs FOLDER-OF-THE-BUNDLE COMMAND...      each COMMAND one word, its flags and all, separated by spaces
const { writeFileSync } = require('node:fs');
const { resolve } = require('node:path');
const { setFlagsFromString } = require('node:v8');

// Otherwise V8 discards machine code that was not used for a while.
setFlagsFromString('--no-flush-bytecode');
const [dir, ...commands] = process.argv.slice(2);
process.stdout.write = process.stderr.write = () => true;

let program;
function next() {
  const command = commands.shift() ?? '';
  process.exitCode = undefined;
  process.argv = [process.argv[0], 'landfall', ...command.split(' ')];
  if (program === undefined) program = require(resolve(dir, 'main.js'));
  else program.run();
}
process.on('beforeExit', () => commands.length > 0 && setImmediate(next));
process.on('exit', () => {
  setFlagsFromString('--flush-bytecode'); // V8 saves this flag with the code, and refuses the code under another one.
  writeFileSync(program.codeFile, program.script.createCachedData());
  process.exitCode = 0; // The commands may fail: the example has no host.
});
next();

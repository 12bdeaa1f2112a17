#!/usr/bin/env node
'use strict';
// Starts the bundled command with the machine code that V8 has saved: without it, each start compiles for 0.2 seconds. Another version of
// Node refuses this code and compiles.
const { isAscii } = require('node:buffer');
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script } = require('node:vm');

const filename = join(__dirname, 'landfall.js');
// Loading the code of all commands takes about 10 milliseconds. So the quickest commands have smaller files of their own.
const has = (pattern) => process.argv.some((word) => pattern.test(word));
const part = has(/^(-h|--help|--version)$/) ? '.help' : has(/^validate$/) ? '.validate' : '';
const codeFile = `${filename}${part}.code`;
let cachedData;
try {
  cachedData = readFileSync(codeFile);
} catch {
  // The build was interrupted. The command starts without the code.
}
const bundle = readFileSync(filename);
// Decoding UTF-8 takes longer than finding out that it is not necessary.
const script = new Script(bundle.toString(isAscii(bundle) ? 'latin1' : 'utf8'), { filename, cachedData });
const run = () => script.runInThisContext()(require, pathToFileURL(filename).href);
// Without this, Node frees its memory piece by piece at the end.
if (require.main === module) process.once('beforeExit', () => process.exit());
run();
module.exports = { script, run, codeFile };

#!/bin/sh
# npm run build: compiles the library into dist/, and bundles the command into dist/bin, so that it starts fast.
# --if-missing is for npm's `prepare` script. npm runs it after an installation in this folder, and to build the package from a git URL.
set -eu
cd "$(dirname "$0")/.."
if [ "${1:-}" = --if-missing ]; then
  if [ -e dist/bin/main.js ]; then exit; fi
  if ! [ -e node_modules/.bin/tsc ]; then
    echo 'Landfall is not built, as its development packages are not installed. To build it: npm install --include=dev' >&2
    exit
  fi
fi
node_modules/.bin/tsc -p tsconfig.build.json
rm -rf dist/bin.new
bundle() {
  entry=$1
  file=$2
  shift 2
  node_modules/.bin/esbuild "$entry" --bundle --platform=node --target=node20 --format=cjs --outfile="dist/bin.new/$file" \
    --supported:dynamic-import=false --minify-syntax --minify-whitespace --log-level=warning \
    --define:import.meta.url=bundleUrl "$@"
}
# The bundle is a function that main.js calls. If V8 had to add the function, it would copy the whole text.
bundle src/cli/main.ts landfall.js --banner:js='(function (require, bundleUrl) {' --footer:js='})'
bundle src/lab/depot/serve.ts serve.js --banner:js="const bundleUrl = require('node:url').pathToFileURL(__filename).href;"
echo '{ "type": "commonjs" }' >dist/bin.new/package.json
cp scripts/start.cjs dist/bin.new/main.js
chmod 0755 dist/bin.new/main.js
in_example() { echo "-C scripts/example $1"; }
node scripts/keep-code.cjs dist/bin.new --help
node scripts/keep-code.cjs dist/bin.new "$(in_example validate)"
node scripts/keep-code.cjs dist/bin.new "$(in_example runbook)" "$(in_example plan)"
node dist/bin.new/main.js -C scripts/example --quiet validate
node dist/bin.new/main.js --version >/dev/null
rm -rf dist/bin.old
if [ -e dist/bin ]; then mv dist/bin dist/bin.old; fi
mv dist/bin.new dist/bin
rm -rf dist/bin.old

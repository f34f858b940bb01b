#!/usr/bin/env node
// CommonJS, and nothing loaded that isn't needed: the ES module loader alone takes as long as all this. Old versions of
// Node.js must be able to parse it, to be told that they are too old.
const args = process.argv.slice(2);
const asksVersion = args[0] === 'version' || args[0] === '--version' || args[0] === '-V';
const asksOnlyVersion = asksVersion && (args.length === 1 || (args.length === 2 && args[1] === '--json'));
if (asksOnlyVersion && hasFile('../dist/build.json')) {
  const { version, commit } = require('../dist/build.json');
  const text = args.length === 1 ? version : JSON.stringify({ version, commit, node: process.version });
  process.stdout.write(`${text}\n`);
} else {
  const { unsupportedNode, report } = require('./node-version.js');
  const error = unsupportedNode(require('../package.json').engines.node);
  if (error) report(error, args);
  else if (hasFile('../dist/cli.cjs')) require('../dist/cli.cjs');
  else report(require('./not-built.js').createNotBuiltError(), args);
}

/** @param {string} path */
function hasFile(path) {
  try {
    return Boolean(require.resolve(path));
  } catch (_error) {
    return false;
  }
}

const { existsSync } = require('node:fs');
const { dirname, join } = require('node:path');

/** Creates the error for a package without `dist`, with the fields of a DevclusterError. */
exports.createNotBuiltError = () => {
  const folder = dirname(__dirname);
  // An installation from git has no sources to build from.
  const isClone = existsSync(join(folder, 'scripts/prepare.mjs'));
  const hint = isClone
    ? "Run `npm ci && npm run prepare` in that folder. That also builds it if npm's `ignore-scripts` is set."
    : 'Run `npm ci && npm run prepare && npm pack` in a clone, and install the packed file, which needs no install scripts.';
  return Object.assign(new Error(`devcluster isn't built in ${folder}`), {
    code: 'NOT_BUILT',
    hint,
    details: { folder },
  });
};

// This runs before everything else, on any version of Node.js: no syntax or function that old ones lack.

/** @param {string} version `20.17.0` @param {string} range `^20.17` or `>=22.2` */
function isIn(version, range) {
  const have = version.split('.').map(Number);
  const least = range.match(/\d+/g).map(Number);
  return have[0] === least[0] ? have[1] >= (least[1] || 0) : have[0] > least[0] && range[0] !== '^';
}

/** @param {string} range */
function inWords(range) {
  const least = range.replace(/^\D+/, '');
  return range[0] === '^' ? `${least} or a later ${least.split('.')[0]}.x` : `${least} or newer`;
}

/** Building needs these versions, since Vite does. A built package runs on all that `engines` of package.json names. */
exports.buildVersions = '^20.19 || >=22.12';

/**
 * The error for a version of Node.js that devcluster doesn't run on, with the fields of a DevclusterError.
 * @param {string} required `engines.node` of package.json: ranges with `^` or `>=`, joined by `||`
 * @returns undefined if the version is supported
 */
exports.unsupportedNode = (required, version = process.versions.node) => {
  const ranges = required.split('||').map((range) => range.trim());
  if (ranges.some((range) => isIn(version, range))) return undefined;
  const message = `devcluster needs Node.js ${ranges.map(inWords).join(', or ')}, but this is ${version}`;
  return Object.assign(new Error(`${message} (${process.execPath})`), {
    name: 'DevclusterError',
    kind: 'missing',
    code: 'NODE_UNSUPPORTED',
    hint: 'Install a current version of Node.js (https://nodejs.org), and run it again with that.',
    details: { version, required },
  });
};

/** The error for a version of Node.js that can't build devcluster, or undefined if this version can. */
exports.findBuildNodeError = () => {
  const error = exports.unsupportedNode(exports.buildVersions);
  if (!error) return undefined;
  error.message = `Building ${error.message}`;
  error.hint =
    'Switch to such a version, and run `npm ci` again. A packed file also runs on older ones: see docs/start/installing.md.';
  return error;
};

/**
 * Prints such an error as the command prints others, and sets the exit code for something that is missing.
 * @param {Error & { code: string, hint: string, details: unknown }} error
 * @param {string[]} args of the command
 */
exports.report = (error, args) => {
  const own = args.indexOf('--') < 0 ? args : args.slice(0, args.indexOf('--'));
  const fields = { code: error.code, message: error.message, hint: error.hint, details: error.details };
  if (own.indexOf('--json') < 0) process.stderr.write(`error: ${error.message}\nhint: ${error.hint}\n`);
  else process.stdout.write(`${JSON.stringify({ error: fields }, null, 2)}\n`);
  process.exitCode = 3;
};

// This runs before everything else, on any version of Node.js: no syntax or function that old ones lack.

/**
 * The error for a version of Node.js that devcluster doesn't run on, with the fields of a DevclusterError.
 * @param {string} required `engines.node` of package.json, such as `>=26.15`
 * @returns undefined if the version is supported
 */
exports.unsupportedNode = (required, version = process.versions.node) => {
  const minimum = required.replace('>=', '');
  const [major, minor] = version.split('.').map(Number);
  const [leastMajor, leastMinor] = minimum.split('.').map(Number);
  if (major === leastMajor ? minor >= leastMinor : major > leastMajor) return undefined;
  const message = `devcluster needs Node.js ${minimum} or newer, but this is ${version}`;
  return Object.assign(new Error(`${message} (${process.execPath})`), {
    name: 'DevclusterError',
    kind: 'missing',
    code: 'NODE_UNSUPPORTED',
    hint: 'Install a current version of Node.js (https://nodejs.org), and run it again with that.',
    details: { version, required },
  });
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

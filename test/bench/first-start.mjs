// npm run bench first-start [-- RUNS]: the time of README's first command, in fresh clones of the last commit.
// Each run has an empty cache of npm. Beside it stands npm's time for the same packages without devcluster's build.
// As for a new user, the nodes are containers if Docker is running.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { formatFigure, median, run } from './measure.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const runs = Number(process.argv[2] ?? 3);

// Ctrl-C also ends the running command, whose failure leads to the clean-up.
process.on('SIGINT', () => {});

/** Calls `measure` with a function that times a command line in a fresh clone. */
async function withFreshClone(measure) {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-bench-'));
  const cwd = join(folder, 'devcluster');
  const env = {
    ...process.env,
    npm_config_cache: join(folder, 'npm'),
    XDG_CACHE_HOME: join(folder, 'cache'),
    XDG_STATE_HOME: join(folder, 'state'),
    DEVCLUSTER_NAME: `bench-${process.pid}`,
  };
  try {
    await run('git', ['clone', '--quiet', root, cwd]);
    return await measure(async (commandLine) => (await run('sh', ['-c', commandLine], { cwd, env })).seconds);
  } finally {
    // If `down` has failed, it needs the cluster's record for another try.
    if (existsSync(join(env.XDG_STATE_HOME, 'devcluster', env.DEVCLUSTER_NAME, 'cluster.json')))
      console.error(
        `A cluster is left. To remove it: XDG_STATE_HOME=${env.XDG_STATE_HOME} devcluster down -c ${env.DEVCLUSTER_NAME} --delete-data`,
      );
    else rmSync(folder, { recursive: true, force: true });
  }
}

async function measureFirstCommand(timeCommand) {
  const install = await timeCommand('npm ci');
  const up = await timeCommand('npx devcluster up').finally(() =>
    timeCommand('node bin/devcluster.js down --delete-data'),
  );
  return { install, up, total: install + up };
}

const results = [];
for (let index = 0; index < runs; index++) {
  const packages = await withFreshClone((timeCommand) => timeCommand('npm ci --ignore-scripts'));
  results.push({ packages, ...(await withFreshClone(measureFirstCommand)) });
}

const runsOf = (name) => results.map((result) => result[name]);
const formatSeconds = (name) => formatFigure(runsOf(name), 's');
const ratio = (median(runsOf('total')) / median(runsOf('packages'))).toFixed(1);
console.log(`npm ci --ignore-scripts: ${formatSeconds('packages')}`);
console.log(`npm ci: ${formatSeconds('install')}`);
console.log(`npx devcluster up: ${formatSeconds('up')}`);
console.log(`npm ci && npx devcluster up: ${formatSeconds('total')}, ${ratio} times the packages' installation`);

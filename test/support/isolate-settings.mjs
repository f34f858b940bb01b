// Keeps the user's settings from the tests, and from every program that they start. Variables are kept by a list rather
// than removed by one, so a setting that nobody has thought of can't reach a test either.
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { findProgram } from './find-program.mjs';

const root = resolve(import.meta.dirname, '../..');

const keptVariables = [
  // These vary a run on purpose.
  /^DEVCLUSTER_(TEST_(?!OPTIONS$|RUN$)|CHAOS_|FUZZ_|KUBERNETES$|ADDRESSES$)/,
  /^(RAFT_SCHEDULES|ZOOKEEPER_FAULT_\w+|DOCKER_BUILDKIT)$/,
  // These say where programs and their libraries are installed.
  /^(DEVCLUSTER_CHROMIUM|JAVA_HOME|ZOOKEEPER_HOME|LD_LIBRARY_PATH|NIX_LD\w*|PYENV_VERSION)$/,
  // These belong to the test runner.
  /^(VITEST\w*|TEST|NODE_V8_COVERAGE|GITHUB_STEP_SUMMARY)$/,
];

const withoutSystemGit = { GIT_CONFIG_NOSYSTEM: '1', GIT_ATTR_NOSYSTEM: '1' };

/** Vitest loads a copy of this module for each project, so the state is global. */
const userEnvironmentKey = Symbol.for('devcluster.test.userEnvironment');

/**
 * Gives this process a temporary home folder, fixed variables and the usual umask. Later calls change nothing.
 * @returns {NodeJS.ProcessEnv} the user's own variables, which a download of packages needs
 */
export function isolateSettings() {
  if (globalThis[userEnvironmentKey]) return globalThis[userEnvironmentKey];
  const user = { ...process.env };
  globalThis[userEnvironmentKey] = user;
  process.umask(0o022);
  const home = createHome(user);
  const variables = { ...selectKeptVariables(user), ...buildFixedVariables(user, home) };
  for (const name of Object.keys(user)) delete process.env[name];
  Object.assign(process.env, variables);
  return user;
}

/** Isolates only git, for runs that need the user's logins. */
export function isolateGit() {
  for (const name of Object.keys(process.env)) if (name.startsWith('GIT_')) delete process.env[name];
  Object.assign(process.env, withoutSystemGit, {
    GIT_CONFIG_GLOBAL: '/dev/null',
    // Git reads these two files from ~/.config/git even without a global configuration.
    GIT_CONFIG_PARAMETERS: "'core.excludesFile=/dev/null' 'core.attributesFile=/dev/null'",
  });
}

function selectKeptVariables(user) {
  const isKept = ([name, value]) => {
    // The tests can only use an engine of this machine.
    if (name === 'DOCKER_HOST') return value.startsWith('unix:///');
    // The debugger of VS Code attaches to workers through these two.
    if (name === 'NODE_OPTIONS' || name === 'VSCODE_INSPECTOR_OPTIONS') return 'VSCODE_INSPECTOR_OPTIONS' in user;
    return keptVariables.some((pattern) => pattern.test(name));
  };
  return Object.fromEntries(Object.entries(user).filter(isKept));
}

function buildFixedVariables(user, home) {
  return {
    HOME: home,
    TMPDIR: dirname(home),
    PATH: buildPath(user),
    DOCKER_CONFIG: join(home, '.docker'),
    ...withoutSystemGit,
    LANG: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8',
    TZ: 'UTC',
    TERM: 'xterm',
    // Programs from `pip install --user` stay on the PATH, and have their modules there.
    PYTHONUSERBASE: user.PYTHONUSERBASE ?? join(homedir(), '.local'),
    PYTHONDONTWRITEBYTECODE: '1',
  };
}

/** Makes `node` the running Node.js, and leaves out the shims that would look for their versions in the home folder. */
function buildPath({ PATH = '' }) {
  const folders = PATH.split(delimiter).filter((folder) => !/(asdf\/shims|mise\/shims|volta\/bin)\/?$/.test(folder));
  const node = findProgram('node');
  const isRunningNode = node !== undefined && realpathSync(node) === realpathSync(process.execPath);
  return [...(isRunningNode ? [] : [dirname(process.execPath)]), ...folders].join(delimiter);
}

function createHome(user) {
  // The user's TMPDIR may be too long for a socket, need quoting, or lie inside a git repository.
  const parent = realpathSync(canHoldPrograms('/tmp') ? '/tmp' : tmpdir());
  const home = mkdtempSync(join(parent, 'devcluster-home-'));
  process.on('exit', () => rmSync(home, { recursive: true, force: true, maxRetries: 5 }));
  // In a container, the clone often belongs to another user.
  const trusted = [root, join(root, '.git')].map((folder) => `directory = ${JSON.stringify(folder)}\n`);
  writeFileSync(join(home, '.gitconfig'), `[safe]\n${trusted.join('')}`);
  writeFileSync(join(home, '.npmrc'), 'update-notifier=false\naudit=false\nfund=false\n');
  mkdirSync(join(home, '.docker'));
  // Buildx and Compose may be installed among Docker's settings.
  const plugins = resolve(user.DOCKER_CONFIG || join(homedir(), '.docker'), 'cli-plugins');
  if (existsSync(plugins)) symlinkSync(plugins, join(home, '.docker/cli-plugins'));
  return home;
}

/** Returns false for a folder that is read-only, or mounted with `noexec`. */
function canHoldPrograms(parent) {
  let folder;
  try {
    folder = mkdtempSync(join(parent, 'devcluster-probe-'));
    writeFileSync(join(folder, 'program'), '', { mode: 0o700 });
    accessSync(join(folder, 'program'), constants.X_OK);
    return true;
  } catch {
    return false;
  } finally {
    if (folder) rmSync(folder, { recursive: true });
  }
}

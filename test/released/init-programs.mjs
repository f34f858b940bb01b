// Small programs that were written against a release, and use `init --from` or the library's types. They need no Docker.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Creates an empty project with the devcluster in the given folder, and a function that runs its commands. */
function createProject(release, work) {
  const folder = mkdtempSync(join(work, 'project-'));
  mkdirSync(join(folder, 'apps'));
  const devcluster = (args, variables = {}) => {
    const env = { PATH: process.env.PATH, HOME: folder, XDG_STATE_HOME: join(folder, 'state'), ...variables };
    const all = [join(release, 'bin/devcluster.js'), '-c', `released-init-${process.pid}`, '--json', '-q', ...args];
    return spawnSync(process.execPath, all, { cwd: folder, env, encoding: 'utf8', timeout: 300_000 });
  };
  return { release, folder, devcluster };
}

const assertSuccess = ({ status, stdout, stderr }) => assert.equal(status, 0, stdout + stderr);

/** Runs `init` and `up` with these variables, and returns what an app gets for each secret. */
function readSecrets({ folder, devcluster }, sources, variables) {
  const names = sources.map((_, i) => `S${i}`);
  const app = {
    id: '/reader',
    cpus: 0.1,
    cmd: `echo ${names.map((name) => `$${name}`).join(' ')} >${folder}/values; exec sleep 1000`,
    env: Object.fromEntries(names.map((name) => [name, { secret: name }])),
    secrets: Object.fromEntries(names.map((name, i) => [name, { source: sources[i] }])),
    healthChecks: [
      { protocol: 'COMMAND', command: { value: `test -s ${folder}/values` }, intervalSeconds: 2, timeoutSeconds: 1 },
    ],
  };
  writeFileSync(join(folder, 'apps/reader.json'), JSON.stringify(app));
  assertSuccess(devcluster(['init', '--from', 'apps', '--nodes', '1', '--runtime', 'process']));
  try {
    assertSuccess(devcluster(['up'], variables));
    return readFileSync(join(folder, 'values'), 'utf8').trim().split(' ');
  } finally {
    devcluster(['down', '--yes']);
  }
}

function initWithBrokenFile({ folder, devcluster }) {
  writeFileSync(join(folder, 'apps/web.json'), '{"id": "/web", "cpus": 0.1, "cmd": "sleep 1000"}');
  writeFileSync(join(folder, 'apps/api.json'), '{"id": "/api", "cpus": 0.1 "cmd": "sleep 1000"}');
  return devcluster(['init', '--from', 'apps']);
}

/** Compiles a release's program.ts with the declarations of the project's devcluster. */
function compileProgram({ release, folder }, commit) {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(release, join(folder, 'node_modules/devcluster'));
  symlinkSync(join(root, 'node_modules/@types'), join(folder, 'node_modules/@types'));
  const program = readFileSync(join(root, 'test/fixtures/released', commit, 'program.ts'), 'utf8');
  writeFileSync(join(folder, 'program.mts'), program.replaceAll('published/fixture/index', 'devcluster'));
  const args = '--noEmit --strict --skipLibCheck --module nodenext --target es2022 --types node program.mts'.split(' ');
  assertSuccess(spawnSync(join(root, 'node_modules/.bin/tsc'), args, { cwd: folder, encoding: 'utf8' }));
}

const programsOf030 = {
  'one variable sets a secret that apps spell in two ways'(project) {
    assert.deepEqual(readSecrets(project, ['db/password', '/db/password'], { DB_PASSWORD: 'a' }), ['a', 'a']);
  },

  'secrets are read from the variables with their plain names'(project) {
    const values = readSecrets(project, ['username', 'db/key', 'db-key'], { USERNAME: 'a', DB_KEY: 'b' });
    assert.deepEqual(values, ['a', 'b', 'b']);
  },

  'the JSON of `init --from` names a broken file'(project) {
    assert.match(initWithBrokenFile(project).stdout, /api\.json/);
  },

  'a helper reads the catalog of StartOptions as strings': (project) => compileProgram(project, 'ad66f07'),
};

const programsOf040 = {
  'secrets are read from variables with a prefix or a number'(project) {
    const sources = ['username', 'pwd', 'db/key', '/db/key', 'db-key'];
    const variables = {
      SECRET_USERNAME: 'a',
      USERNAME: 'x',
      SECRET_PWD: 'b',
      DB_KEY: 'c',
      DB_KEY_2: 'c',
      DB_KEY_3: 'd',
    };
    assert.deepEqual(readSecrets(project, sources, variables), ['a', 'b', 'c', 'c', 'd']);
  },

  '`init --from` takes the other files beside a broken one'(project) {
    const result = initWithBrokenFile(project);
    assertSuccess(result);
    assert.deepEqual(JSON.parse(result.stdout).apps, ['apps/web.json']);
  },

  'the catalog of StartOptions has an entry with options': (project) => compileProgram(project, '3add970'),
};

/** The programs by the commit of the release that they were written against. */
const initPrograms = { ad66f07: programsOf030, '3add970': programsOf040 };

/**
 * Lists the titles and functions of a release's programs, or of all without a commit.
 * @param release the folder of the devcluster that they use
 */
export function listInitPrograms(release, work, commit) {
  const programs = commit ? [initPrograms[commit] ?? {}] : Object.values(initPrograms);
  return programs.flatMap(Object.entries).map(([title, run]) => [title, () => run(createProject(release, work))]);
}

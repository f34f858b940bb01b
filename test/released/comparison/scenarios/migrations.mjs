// Scenarios with the jobs of `prepare`. Each job leaves a line in an ignored file, which shows when it has run.
import { defineApp } from '../project.mjs';

const settings = { nodes: 1, runtime: 'process', samples: false };
const logRun = 'echo run >>runs.log';
const defineFolderApp = (id, fields) =>
  defineApp(id, 'code', { cmd: 'cd {{folder}} && cat code >$MESOS_SANDBOX/running; exec sleep 9999', ...fields });

export const migrationScenarios = [
  {
    title: 'prepare in up and deploy',
    runtime: 'process',
    apps: ['/web'],
    async run({ devcluster, commit, write }) {
      await commit('first', {
        'devcluster.yml': { ...settings, apps: ['marathon.json'], prepare: [{ app: '/web', run: logRun }] },
        'marathon.json': defineFolderApp('/web'),
        code: 'one',
        '.gitignore': '*.log',
      });
      await devcluster('up --quiet --json');
      await devcluster('up --quiet --json # again');
      await devcluster('deploy # after up');
      await devcluster('deploy # again');
      write({ code: 'two' });
      await devcluster('up --quiet --json # after deploy and an edit');
    },
  },
  {
    title: 'prepare with a dependency that lacks an instance',
    runtime: 'process',
    async run({ devcluster, commit }) {
      await commit('first', {
        'devcluster.yml': { prepare: [{ app: '/user', run: logRun }] },
        'api.json': defineApp('/api', '/dev/null', { constraints: [['hostname', 'UNIQUE']] }),
        'user.json': defineApp('/user', '/dev/null', { instances: 0, dependencies: ['/api'] }),
        '.gitignore': '*.log',
      });
      await devcluster('deploy api.json user.json');
      await devcluster('scale /api 2 --no-wait --quiet --json');
      await devcluster('deploy user.json --timeout 30', { fails: true });
    },
  },
  {
    title: "prepare with a secret file and a database's name",
    runtime: 'process',
    async run({ devcluster, commit, write }) {
      const container = { type: 'MESOS', volumes: [{ containerPath: 'config/db', secret: 'db' }] };
      await commit('first', {
        'devcluster.yml': {
          secrets: { db: { file: 'secret' } },
          prepare: [{ app: '/reader', run: 'cat config/db >>runs.log' }],
        },
        'marathon.json': defineFolderApp('/reader', { container, secrets: { db: { source: 'db' } } }),
        'config/db': 'local',
        secret: 'mounted',
        '.gitignore': '*.log',
      });
      await devcluster('deploy');
      write({ 'marathon.json': defineFolderApp('/reader', { env: { DB_HOST: 'localhost', DB_DATABASE: 'shop.fr' } }) });
      await devcluster('deploy # with a dotted name', { fails: true });
    },
  },
];

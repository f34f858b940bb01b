// Scenarios that configure a project, and start clusters for it.
import { defineApp } from '../project.mjs';

const productionApp = {
  id: '/shop/web',
  cpus: 0.1,
  mem: 32,
  constraints: [['rack', 'CLUSTER', 'a']],
  container: { type: 'DOCKER', docker: { image: 'registry.invalid/shop/web:@VERSION@' } },
  env: { PASSWORD: { secret: 'password' }, REDIS_URL: 'redis://cache.invalid:6379' },
  secrets: { password: { source: 'db/password' } },
};

/** This program prints and stores what a test finds under `devcluster run`, without the library's private variable. */
const testProgram = `
  import { writeFileSync } from 'node:fs';
  const { apps } = await (await fetch(process.env.MARATHON_URL + '/v2/apps')).json();
  for (const app of apps) console.log(app.id, app.tasksRunning);
  const { PATH, DEVCLUSTER_TEST_RUN, ...variables } = process.env;
  writeFileSync('variables.json', JSON.stringify(variables));`;

export const setupScenarios = [
  {
    title: 'init',
    async run({ devcluster, commit, git }) {
      await commit('first', {
        'web/marathon.json': productionApp,
        'web/Dockerfile': 'FROM scratch\nCOPY target/web.jar /web.jar',
        'web/pom.xml': '<project><artifactId>web</artifactId></project>',
        'apps/worker.json': { ...productionApp, id: '/worker', cmd: 'exec sleep 9999', container: undefined },
      });
      for (const options of [
        '--nodes 1 --runtime process --no-samples',
        '--from apps --runtime process',
        '--from . --build',
      ])
        for (const line of [`init ${options}`, `init ${options} --json`]) {
          await git('clean --force');
          await devcluster(line);
        }
      await devcluster('init --json # the file exists', { fails: true });
      // Releases before 0.5.0 lack this option.
      await devcluster('init --from . --build --accept-proposals --yes --json', { fails: true });
    },
  },
  {
    title: 'run',
    async run({ devcluster, commit }) {
      await commit('first', {
        'devcluster.yml': { apps: ['marathon.json'] },
        'marathon.json': defineApp('/tested', '{{folder}}/code'),
        code: 'one',
        'test.mjs': testProgram,
        'failing.sh': 'echo failing; exit 42',
      });
      await devcluster('run --nodes 1 -- node test.mjs');
      await devcluster('run --nodes 1 --artifacts ../artifacts -- sh failing.sh', { fails: true });
    },
  },
  {
    title: 'up and env',
    runtime: 'process',
    apps: ['/listed'],
    async run({ devcluster, commit, write }) {
      await commit('first', {
        'devcluster.yml': { nodes: 1, runtime: 'process', samples: false, apps: ['marathon.json'] },
        'marathon.json': defineApp('/listed', '{{folder}}/code'),
        code: 'one',
      });
      await devcluster('up');
      write({ code: 'two' });
      await devcluster('up --json # after an edit');
      await devcluster('env');
      await devcluster('env --json');
    },
  },
];

// Scenarios with apps that run as local processes, from the project's folder.
import { defineApp } from '../project.mjs';

const defineFolderApp = (id, fields) => defineApp(id, '{{folder}}/code', fields);

export const folderScenarios = [
  {
    title: '{{folder}} with git operations',
    runtime: 'process',
    apps: ['/web', '/api'],
    async run({ devcluster, commit, git, write }) {
      await commit('first', {
        'web/marathon.json': defineFolderApp('/web', { dependencies: ['/api'] }),
        'web/code': 'one',
        'api/marathon.json': defineFolderApp('/api'),
        'api/code': 'api',
        '.gitignore': '*.log',
      });
      await devcluster('deploy web api --dry-run --json');
      await devcluster('deploy web api --json');
      await devcluster('apps --json');
      await git('fetch .');
      write({ 'web/debug.log': 'ignored' });
      await devcluster('deploy web api # after git fetch and an ignored file');
      write({ 'web/code': 'two' });
      await devcluster('diff web api --json # after an edit');
      await devcluster('deploy web api # after an edit');
      await git('stash');
      await devcluster('deploy web api --json # after git stash');
      await git('stash pop');
      await devcluster('deploy web api --json # after git stash pop');
      await git('checkout -b topic');
      await commit('second');
      await devcluster('deploy web api --json # after a commit of what runs');
      await git('checkout main');
      await devcluster('deploy web api --json # after git checkout');
      await devcluster('apps');
    },
  },
  {
    title: 'rollback of {{folder}}',
    runtime: 'process',
    apps: ['/shop'],
    async run({ devcluster, commit }) {
      await commit('first', { 'marathon.json': defineFolderApp('/shop'), code: 'one' });
      await devcluster('deploy');
      await commit('second', { code: 'two' });
      await devcluster('deploy # other code');
      await devcluster('rollback /shop --json # only the code differs', { fails: true });
      await commit('third', { 'marathon.json': defineFolderApp('/shop', { env: { MODE: 'new' } }), code: 'three' });
      await devcluster('diff');
      await devcluster('deploy # another definition');
      await devcluster('rollback /shop --json');
      await devcluster('history /shop --json');
      await devcluster('remove /shop --yes');
    },
  },
  {
    title: 'failing deployments',
    runtime: 'process',
    async run({ devcluster, commit }) {
      // The health check never passes, so the app can't count as deployed, however slowly it crashes.
      const healthChecks = [{ protocol: 'COMMAND', command: { value: 'false' }, gracePeriodSeconds: 900 }];
      await commit('first', {
        'crashing.json': defineFolderApp('/crashing', { cmd: 'echo no database >&2; exit 3', healthChecks }),
        'invalid.json': defineFolderApp('/invalid', { instances: -1 }),
        'unset.json': defineFolderApp('/unset', { env: { A: '{{env.UNSET}}' } }),
      });
      for (const name of ['crashing', 'invalid', 'unset', 'missing'])
        await devcluster(`deploy ${name}.json --json`, { fails: true });
      await devcluster('deploy invalid.json', { fails: true });
      await devcluster('rollback /unknown --json', { fails: true });
    },
  },
];

// Scenarios that print tables into a pipe, from which scripts cut columns and read every line as a row.
import { get } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { defineApp } from '../project.mjs';

const server = `require('node:http')
  .createServer((request, response) => response.writeHead(request.url === '/bug' ? 500 : 200).end())
  .listen(process.env.PORT0, process.env.HOST);`;

/** Not every resolver knows the names below `localhost`. */
function request(url) {
  const { host, port, pathname: path } = new URL(url);
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path, headers: { host }, agent: false };
    get(options, (response) => response.resume().on('end', resolve)).on('error', reject);
  });
}

export const tableScenarios = [
  {
    title: 'tables',
    runtime: 'process',
    async run({ devcluster, commit, readJson }) {
      const healthChecks = [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }];
      await commit('first', {
        'marathon.json': defineApp('/served', '', { cmd: 'exec node {{folder}}/server.cjs', mem: 256, healthChecks }),
        'server.cjs': server,
      });
      await devcluster('deploy');
      for (const line of ['list', 'apps', 'history /served', 'catalog list', 'samples list']) await devcluster(line);
      const [{ url }] = await readJson('apps');
      await request(`${url}bug`);
      // Releases before 0.7.0 have no incidents.
      for (let tries = 0; tries < 100 && (await readJson('apps'))[0].incidents?.length === 0; tries++)
        await setTimeout(100);
      await devcluster('apps # after a failed request');
    },
  },
];

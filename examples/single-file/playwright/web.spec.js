// web.spec.js: npx playwright test
const { expect, test } = require('@playwright/test');
const { startCluster } = require('devcluster');

test.describe.configure({ timeout: 60_000 });

let cluster;
test.beforeAll(async () => {
  test.setTimeout(60_000);
  cluster = await startCluster({ nodes: 1 });
});
test.afterAll(() => cluster?.stop());

test('the app answers', async () => {
  await cluster.deploy({
    id: 'web',
    cmd: `exec node -e "for (const host of new Set([process.env.HOST, '127.0.0.1'])) http.createServer((q, s) => s.end('hello')).listen(process.env.PORT0, host)"`,
    cpus: 0.1,
    mem: 64,
    healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1 }],
  });
  const { tasks } = await cluster.waitFor('web');
  const answer = await fetch(`http://${tasks[0].host}:${tasks[0].ports[0]}/`);
  expect(await answer.text()).toBe('hello');
});

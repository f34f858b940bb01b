// web.js: npx mocha web.js
const assert = require('node:assert/strict');
const { startCluster } = require('devcluster');

describe('the app', function () {
  this.timeout(60_000); // for hooks, too

  let cluster;
  before(async () => {
    cluster = await startCluster({ nodes: 1 });
  });
  after(() => cluster?.stop());

  it('answers', async () => {
    await cluster.deploy({
      id: 'web',
      cmd: `exec node -e "for (const host of new Set([process.env.HOST, '127.0.0.1'])) http.createServer((q, s) => s.end('hello')).listen(process.env.PORT0, host)"`,
      cpus: 0.1,
      mem: 64,
      healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1 }],
    });
    const { tasks } = await cluster.waitFor('web');
    const answer = await fetch(`http://${tasks[0].host}:${tasks[0].ports[0]}/`);
    assert.equal(await answer.text(), 'hello');
  });
});

// npm run bench balancer [-- SECONDS [PROGRAM]]: the load balancer beside HAProxy, both with one thread and in front of the
// same app: requests per second, CPU time per request (on Linux), added latency and TCP throughput. PROGRAM is the
// bin/devcluster.js of another built version, whose balancer is measured in turn with these. Needs `haproxy` and `wrk`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { findProgram } from '../support/find-program.mjs';
import { cpuSeconds, median, run, sleep, until } from './measure.mjs';
import { withCluster } from './one-cluster.mjs';

const seconds = Number(process.argv[2] ?? 3);
const otherProgram = process.argv[3] && resolve(process.argv[3]);
const rounds = 3;
const [haproxy, wrk] = ['haproxy', 'wrk'].map(findProgram);
const ports = { devcluster: { http: 10_000, tcp: 10_001 }, HAProxy: { http: 10_002, tcp: 10_003 } };

/** Its HTTP port answers without parsing, so that the app isn't what is measured. Its TCP port sends without end. */
const program = `
const { createServer } = require('net');
const { HOST, PORT0, PORT1 } = process.env;
const response = 'HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\nok';
createServer({ noDelay: true }, (s) => s.on('data', () => s.write(response)).on('error', () => {})).listen(PORT0, HOST);
const block = Buffer.alloc(1 << 20);
createServer((s) => {
  const send = (error) => error || s.write(block, send);
  s.on('error', () => {});
  send();
}).listen(PORT1, HOST);
`;

const config = 'nodes: 1\nloadBalancer: true';
if (!haproxy || !wrk) console.log('the load balancer is not measured: that needs haproxy and wrk');
else if (!otherProgram) await withCluster(config, compare);
else await withCluster(config, (own) => withCluster(config, (other) => compare(own, other), 'process', otherProgram));

/** @returns the app's task, and where the cluster's balancer serves it */
async function startApp({ endpoints, nodes, addApp }) {
  await addApp({
    id: 'app',
    cmd: 'exec node -e "$PROGRAM"',
    env: { PROGRAM: program },
    portDefinitions: Object.values(ports.devcluster).map((port) => ({ port })),
    labels: { HAPROXY_GROUP: 'external', HAPROXY_0_MODE: 'http' },
  });
  const [task] = (await (await fetch(`${endpoints.marathon}/v2/tasks`)).json()).tasks;
  return { task, balancer: { host: task.host, ...ports.devcluster, pid: nodes[0].services[0].pid } };
}

async function compare(cluster, otherCluster) {
  const { folder, report } = cluster;
  const { task, balancer } = await startApp(cluster);
  const other = otherCluster && { 'other version': (await startApp(otherCluster)).balancer };
  const file = join(folder, 'haproxy.cfg');
  writeFileSync(file, formatConfig(task));
  const proxy = spawn(haproxy, ['-db', '-f', file], { stdio: 'ignore' });
  try {
    const proxies = { devcluster: balancer, ...other, HAProxy: { host: task.host, ...ports.HAProxy, pid: proxy.pid } };
    const ways = { ...proxies, directly: { host: task.host, http: task.ports[0], tcp: task.ports[1] } };
    const results = Object.fromEntries(Object.keys(ways).map((name) => [name, []]));
    // The first round only warms up.
    for (let round = 0; round <= rounds; round++)
      for (const [name, at] of Object.entries(ways)) results[name].push(await measure(at));
    const of = (name, figure) => median(results[name].slice(1).map((result) => result[figure]));
    for (const name of Object.keys(proxies)) {
      report(`balancer, requests, ${name}`, of(name, 'requests'), '/s');
      if (process.platform === 'linux') report(`balancer, CPU time per request, ${name}`, of(name, 'cpu'), 'µs');
      const aim = name === 'devcluster' ? 'aim: under 1' : '';
      report(`balancer, added latency, ${name}`, of(name, 'latency') - of('directly', 'latency'), 'ms', aim);
      report(`balancer, TCP throughput, ${name}`, of(name, 'throughput'), 'MB/s');
    }
    const ratio = (figure, name = 'HAProxy') => of('devcluster', figure) / of(name, figure);
    report('balancer, requests, devcluster / HAProxy', ratio('requests'), '', 'aim: 0.25');
    report('balancer, TCP throughput, devcluster / HAProxy', ratio('throughput'), '', 'aim: 0.5');
    if (other)
      report('balancer, requests, devcluster / other version', ratio('requests', 'other version'), '', 'aim: 1');
  } finally {
    proxy.kill();
  }
}

/** In microseconds. */
function readCpuTime(pid) {
  return pid && process.platform === 'linux' ? cpuSeconds(pid) * 1e6 : 0;
}

function formatConfig({ host, ports: [http, tcp] }) {
  return `global
  nbthread 1
defaults
  timeout connect 3s
  timeout client 30s
  timeout server 30s
listen http
  mode http
  option forwardfor
  http-request set-header X-Forwarded-Port %[dst_port]
  bind ${host}:${ports.HAProxy.http}
  server app ${host}:${http}
listen tcp
  bind ${host}:${ports.HAProxy.tcp}
  server app ${host}:${tcp}
`;
}

async function measure({ host, http, tcp, pid }) {
  const url = `http://${host}:${http}/`;
  await until(
    () => fetch(url),
    ({ ok }) => ok,
  );
  const load = async (connections, duration) => {
    const { stdout } = await run(wrk, ['--latency', '-t1', `-c${connections}`, `-d${duration}s`, url]);
    if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`requests have failed:\n${stdout}`);
    return stdout;
  };
  const [, value, unit] = /50%\s+([\d.]+)(us|ms|s)/.exec(await load(1, 1));
  const cpuBefore = readCpuTime(pid);
  const summary = await load(32, seconds);
  return {
    latency: value * { us: 0.001, ms: 1, s: 1000 }[unit],
    requests: Number(/Requests\/sec:\s+([\d.]+)/.exec(summary)[1]),
    cpu: (readCpuTime(pid) - cpuBefore) / Number(/(\d+) requests in/.exec(summary)[1]),
    throughput: await measureThroughput(host, tcp),
  };
}

/** Megabytes a second. */
async function measureThroughput(host, port) {
  const socket = connect({ host, port, onread: { buffer: Buffer.alloc(1 << 20), callback: () => true } });
  await once(socket, 'connect');
  const startedAt = performance.now();
  await sleep(1000);
  const { bytesRead } = socket;
  socket.destroy();
  return bytesRead / 1e3 / (performance.now() - startedAt);
}

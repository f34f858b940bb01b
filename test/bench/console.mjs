// npm run bench console: the console's page with 1,000 apps and 2,000 tasks, in Chromium. Marathon's answers are made up
// here, so that only the page is measured; it has to be built. BENCH_APPS changes the number of apps.
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { launch } from '../support/chromium.mjs';
import { median } from './measure.mjs';

const page = fileURLToPath(new URL('../../dist/console/', import.meta.url));
const count = Number(process.env.BENCH_APPS ?? 1000);
const runs = Number(process.argv[2] ?? 5);
const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.woff2': 'font/woff2' };
const now = new Date().toISOString();
const apps = Array.from({ length: count }, (_, i) => app(i));
const streams = new Set();
let sentBytes = 0;

function app(i) {
  const id = `/team-${i % 20}/service-${i % 7}/app-${i}`;
  const crashes = i % 50 === 0;
  const tasks = [0, 1].map((j) => ({
    id: `${id.slice(1).replaceAll('/', '_')}.instance-${String(i * 2 + j).padStart(8, '0')}-0000-0000-0000-000000000000._app.1`,
    appId: id,
    host: `node-${(i + j) % 3}`,
    state: crashes ? 'TASK_FAILED' : 'TASK_RUNNING',
    ports: [20000 + i],
    healthCheckResults: [],
    startedAt: now,
  }));
  const failure = { taskId: tasks[0].id, message: 'Command exited with status 3', state: 'TASK_FAILED', version: now };
  return {
    id,
    cmd: 'exec ./server',
    instances: 2,
    cpus: 0.1,
    mem: 64,
    env: {},
    labels: { team: `team-${i % 20}` },
    version: now,
    versionInfo: { lastScalingAt: now, lastConfigChangeAt: now },
    tasksRunning: crashes ? 0 : 2,
    deployments: [],
    tasks,
    ...(crashes ? { lastTaskFailure: failure } : {}),
  };
}

const answers = [
  [/^\/api\/cluster/, () => ({ name: 'bench', version: '0', nodes: [], consoles: [], faults: 'none' })],
  [/^\/api\/marathon\/v2\/apps\?/, () => ({ apps })],
  [/^\/api\/marathon\/v2\/apps(\/[^?]+)/, ([, id]) => ({ app: apps.find((each) => each.id === id) })],
  [/^\/api\/marathon\/v2\/queue/, () => ({ queue: [] })],
  [/^\/api\/marathon\/v2\/info/, () => ({ frameworkId: 'F' })],
  [/^\/api\//, () => []],
];

const server = createServer(async ({ url }, response) => {
  if (url === '/api/events') {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(': hello\n\n');
    streams.add(response);
    response.once('close', () => streams.delete(response));
    return;
  }
  const answer = answers.find(([path]) => path.test(url));
  if (answer) return response.end(JSON.stringify(answer[1](answer[0].exec(url))));
  const file = join(page, url === '/' ? 'index.html' : url);
  const compressed = await readFile(`${file}.br`).catch(() => undefined);
  const body = compressed ?? (await readFile(file));
  sentBytes += body.length;
  const encoding = compressed ? { 'Content-Encoding': 'br' } : {};
  response.writeHead(200, { 'Content-Type': types[extname(file)], ...encoding }).end(body);
});
await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));

const browser = await launch();
const measured = [];
try {
  for (let i = 0; i < runs; i++) measured.push(await measure());
} finally {
  await browser.close();
  server.closeAllConnections();
  server.close();
}
const row = (what, name, unit, aim) =>
  console.log(
    `${what.padEnd(44)}${median(measured.map((each) => each[name]))
      .toFixed(0)
      .padStart(6)} ${unit}   ${aim}`,
  );
row('first paint', 'paint', 'ms', 'under 300');
row(`${count} apps on the screen`, 'shown', 'ms', '');
row('first load, compressed', 'kilobytes', 'kB', 'at most 150');
row('an event to the change on the screen', 'event', 'ms', 'under 200');
row('longest task while scrolling', 'scrolling', 'ms', 'under 50');
row('longest task while filtering', 'filtering', 'ms', 'under 50');

async function measure() {
  sentBytes = 0;
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
  const tab = await context.newPage();
  await tab.goto(`http://127.0.0.1:${server.address().port}/`);
  await tab.locator('.app-row a').first().waitFor();
  const kilobytes = sentBytes / 1000;
  const [paint, shown] = await tab.evaluate(() => [
    performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? Number.NaN,
    performance.now(),
  ]);
  await tab.waitForTimeout(500);
  const event = await tellChange(tab);
  const scrolling = await longestTask(tab, async () => {
    await tab.mouse.move(600, 600);
    for (let i = 0; i < 40; i++) await tab.mouse.wheel(0, 900);
  });
  const filtering = await longestTask(tab, () => tab.getByRole('searchbox').pressSequentially('service-3 app-1'));
  await context.close();
  return { paint, shown, kilobytes, event, scrolling, filtering };
}

/** Fails one task of an app that is on the screen. @returns ms until the page shows it */
async function tellChange(tab) {
  const id = await tab.evaluate(() => {
    const row = [...document.querySelectorAll('.virtual .app-row')].find((each) =>
      each.textContent.includes('running'),
    );
    return decodeURIComponent(row.querySelector('a').hash.slice('#/apps/'.length));
  });
  const changed = apps.find((each) => each.id === id);
  changed.tasksRunning = 1;
  const seen = tab.evaluate(
    (wanted) =>
      new Promise((resolve) => {
        const look = () => {
          const link = [...document.querySelectorAll('.app-row a')].find((each) =>
            decodeURIComponent(each.hash).endsWith(wanted),
          );
          if (link?.closest('.app-row').textContent.includes('1 of 2')) resolve(Date.now());
          else requestAnimationFrame(look);
        };
        look();
      }),
    id,
  );
  await tab.waitForTimeout(50);
  const told = Date.now();
  const data = { eventType: 'status_update_event', appId: id, taskStatus: 'TASK_FAILED', taskId: changed.tasks[0].id };
  for (const stream of streams) stream.write(`event: marathon\ndata: ${JSON.stringify(data)}\n\n`);
  const at = await seen;
  changed.tasksRunning = 2;
  return at - told;
}

/** The longest task of the page's main thread, ms of CPU: what it would last on a machine with nothing else to do. */
async function longestTask(tab, act) {
  await browser.startTracing(tab, { categories: ['devtools.timeline', 'disabled-by-default-devtools.timeline'] });
  await act();
  await tab.waitForTimeout(300);
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString());
  const thread = traceEvents.find(({ name, args }) => name === 'thread_name' && args.name === 'CrRendererMain');
  const tasks = traceEvents.filter(
    ({ name, tid, pid }) => name === 'RunTask' && tid === thread.tid && pid === thread.pid,
  );
  return Math.max(...tasks.map(({ tdur = 0 }) => tdur / 1000));
}

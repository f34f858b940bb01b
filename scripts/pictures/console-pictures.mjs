// Takes the pictures of the console in docs/images/, light and dark, from the real program in a real browser.
//
//   node scripts/pictures/console-pictures.mjs
//
// Needs `npm run build` and chromium. The cluster is one of its own, and removed afterwards.
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { launch } from '../../test/support/chromium.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const images = join(root, 'docs', 'images');
const folder = await mkdtemp(join(tmpdir(), 'devcluster-pictures-'));
const env = {
  ...process.env,
  XDG_STATE_HOME: join(folder, 'state'),
  DEVCLUSTER_NAME: 'dev',
  DEVCLUSTER_RUNTIME: 'process',
};
const devcluster = async (...args) => {
  const { stdout } = await promisify(execFile)(process.execPath, [join(root, 'bin', 'devcluster.js'), ...args], {
    env,
  });
  return stdout;
};

const server = (answer) =>
  `exec node -e "require('http').createServer((q, s) => { console.log(q.method, q.url); ${answer}; s.end() }).listen(process.env.PORT0, process.env.HOST)"`;
const apps = [
  {
    id: '/shop/checkout',
    cmd: "echo 'connecting to the database'; sleep 0.2; echo 'Error: DATABASE_URL is not set' >&2; exit 3",
    instances: 2,
  },
  {
    id: '/shop/cart',
    cmd: server("s.statusCode = q.url === '/health' ? 500 : 200"),
    healthChecks: [
      { protocol: 'HTTP', path: '/health', intervalSeconds: 1, gracePeriodSeconds: 1, maxConsecutiveFailures: 0 },
    ],
  },
  { id: '/reports/monthly', cmd: 'exec sleep 10000', cpus: 8 },
  { id: '/shop/mail', cmd: 'exec sleep 10000', instances: 2 },
];

/** What is on each picture: the page, and what has to be seen before it is taken. */
const pictures = [
  { name: 'apps', hash: '#/apps', seen: 'Error: DATABASE_URL is not set' },
  { name: 'app', hash: '#/apps/%2Fshop%2Fcheckout', seen: 'connecting to the database' },
  { name: 'cluster', hash: '#/nodes', seen: 'leads', prepare: killNode },
];

async function killNode() {
  // The tasks of a crashing app come and go, so the nodes' counts wouldn't match their resources.
  await devcluster('remove', '/shop/checkout', '--force');
  await devcluster('node', 'kill', 'node-3');
  // Marathon needs this time to replace the node's tasks.
  await setTimeout(25_000);
}

/** Tries again if the page changes meanwhile, so that the light and the dark picture show the same state. */
async function takePictures(page, name) {
  // A countdown changes too often to wait for.
  const readText = async () => (await page.innerText('body')).replace(/next try in \d+/g, '');
  for (let attempt = 0; attempt < 30; attempt++) {
    const before = await readText();
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: join(images, `console-${name}-${colorScheme}.png`), animations: 'disabled' });
    }
    if ((await readText()) === before) return;
  }
  throw new Error(`The page of the picture "${name}" keeps changing`);
}

try {
  const browser = await launch();
  await mkdir(images, { recursive: true });
  await devcluster('up');
  const file = join(folder, 'apps.json');
  await writeFile(file, JSON.stringify(apps.map((app) => ({ cpus: 0.1, mem: 64, ...app }))));
  await devcluster('deploy', file, '--no-wait');
  const { url } = JSON.parse(await devcluster('open', '--json'));
  const page = await browser.newPage({ viewport: { width: 1120, height: 700 } });
  for (const { name, hash, seen, prepare } of pictures) {
    await page.goto(`${url}/${hash}`);
    await page.waitForFunction((text) => document.body.textContent.includes(text), seen, { timeout: 60_000 });
    await prepare?.();
    await page.waitForTimeout(3000);
    await takePictures(page, name);
  }
  await browser.close();
} finally {
  await devcluster('down', '--delete-data', '--quiet');
  await rm(folder, { recursive: true, force: true });
}

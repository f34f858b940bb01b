// npm run bench test-run [-- RUNS [CHECKOUT]]: `run -- true` in examples/stack, which has PostgreSQL, a migration and a
// built app, in turns with Compose's `up --wait` and `down -v` of the same. CHECKOUT is another built version to measure.
// It needs Docker, BusyBox, Compose 2 or later, a PostgreSQL server, and `npm install --prefix test/runners`.
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { findCompose, findSkipReason } from './compose.mjs';
import { makeNodeImage, makePostgresImage } from './images.mjs';
import { commitAll, listPrograms, median, run } from './measure.mjs';
import { report } from './one-cluster.mjs';

const runs = Number(process.argv[2] ?? 5);
const programs = listPrograms(process.argv[3]);
const name = `bench-test-run-${process.pid}`;
const baseImage = `${name}:node`;
const webImage = `${name}:web`;
const driver = join(import.meta.dirname, '../runners/node_modules/postgres');
const folder = mkdtempSync(join(tmpdir(), 'bench-devcluster-'));
const project = join(folder, name);

const compose = await findCompose();
try {
  const skipReason = (await findSkipReason(compose)) ?? (await createProject());
  if (skipReason) console.log(`Skipped the test run: ${skipReason}.`);
  else await measure().finally(removeImages);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function measure() {
  const env = { ...process.env, XDG_STATE_HOME: folder };
  const rounds = [];
  for (let i = 0; i <= runs; i++) {
    const round = [await timeCompose()];
    for (const program of programs)
      round.push((await run(process.execPath, [program, 'run', '--', 'true'], { env, cwd: project })).seconds);
    rounds.push(round);
  }
  // The first round has built the images.
  const [ofCompose, ...ofPrograms] = rounds[0].map((_, i) => rounds.slice(1).map((round) => round[i]));
  report('docker compose up --wait, and down -v', ofCompose, 's');
  for (const [i, seconds] of ofPrograms.entries()) {
    const suffix = i === 0 ? '' : ', of the other version';
    report(`run -- true${suffix}`, seconds, 's');
    report(`run / Compose${suffix}`, median(seconds) / median(ofCompose), '', i === 0 ? 'at most 0.75' : '');
  }
  report('load average', loadavg()[0], '');
}

async function timeCompose() {
  const startedAt = performance.now();
  await compose(project, 'up', '--wait').finally(() => compose(project, 'down', '-v'));
  return (performance.now() - startedAt) / 1000;
}

/**
 * Copies the example, with stand-ins for its published images, and with Marathon's default times in its health check.
 * @returns why that isn't possible on this machine
 */
async function createProject() {
  if (!existsSync(driver)) return 'the database driver is missing, which `npm install --prefix test/runners` installs';
  const version = await makePostgresImage(folder);
  if (!version) return 'there is no PostgreSQL server in /usr/lib/postgresql';
  await makeNodeImage(folder, baseImage, driver);
  const filter = (path) => !path.endsWith('node_modules');
  cpSync(join(import.meta.dirname, '../../examples/stack'), project, { recursive: true, filter });
  editFile('web/Dockerfile', /FROM .*/, `FROM ${baseImage}\nLABEL devcluster.bench=${name}`);
  editFile('web/Dockerfile', 'RUN npm install\n', '');
  editFile('devcluster.yml', '{database: notes}', `{database: notes, version: ${version}}`);
  editFile('marathon.json', /, "\w+Seconds": \d+/g, '');
  writeFileSync(join(project, 'compose.yaml'), JSON.stringify(describeServices(version)));
  await commitAll(project);
  // Compose builds only a missing image, and would need a plugin for that.
  await run('docker', ['build', '--tag', webImage, 'web'], { cwd: project });
  return undefined;
}

function editFile(path, from, to) {
  writeFileSync(join(project, path), readFileSync(join(project, path), 'utf8').replace(from, to));
}

/** Returns a Compose file with the images and checks of the example and of the catalog's entry. */
function describeServices(version) {
  // Retries take the place of the grace period, since Docker 25 and later check only every 5 s in a `start_period`.
  const checkWith = (command) => ({ test: command, interval: '2s', retries: 60 });
  const app = { image: webImage, environment: { DATABASE_URL: 'postgres://postgres:devcluster@postgres:5432/notes' } };
  const postgres = {
    image: `postgres:${version}`,
    command: ['postgres', '-p', '5432'],
    environment: { POSTGRES_PASSWORD: 'devcluster', POSTGRES_DB: 'notes', PGDATA: '/pgdata' },
    volumes: ['data:/pgdata'],
    ports: ['127.0.0.1::5432'],
    stop_signal: 'SIGINT',
    healthcheck: checkWith('pg_isready -U postgres -h 127.0.0.1 -p 5432'),
  };
  const migrate = { ...app, command: 'node migrate.js', depends_on: { postgres: { condition: 'service_healthy' } } };
  const web = {
    ...app,
    ports: ['127.0.0.1::3000'],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
    healthcheck: checkWith('busybox wget -q -O - http://127.0.0.1:3000/health'),
  };
  return { services: { postgres, migrate, web }, volumes: { data: {} } };
}

/** Removes the base image, and the images of both programs, which have the Dockerfile's label. */
async function removeImages() {
  const filters = [`--filter=label=devcluster.bench=${name}`, '--filter=dangling=false'];
  const { stdout } = await run('docker', ['images', ...filters, '--format={{.Repository}}:{{.Tag}}']);
  await run('docker', ['rmi', ...stdout.split('\n').filter(Boolean), baseImage]);
}

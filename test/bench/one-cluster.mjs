// A cluster for one benchmark, and the table of its figures.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { bin, formatFigure, run, until } from './measure.mjs';

/**
 * @param config the text of its devcluster.yml
 * @param program the bin/devcluster.js that runs it
 */
export async function withCluster(config, measure, runtime = 'process', program = bin) {
  const folder = mkdtempSync(join(tmpdir(), 'bench-devcluster-'));
  const env = {
    ...process.env,
    XDG_STATE_HOME: folder,
    DEVCLUSTER_NAME: `bench-${process.pid}${program === bin ? '' : '-other'}`,
    DEVCLUSTER_RUNTIME: runtime,
    DEVCLUSTER_ENGINE: 'embedded',
  };
  const devcluster = (...args) => run(process.execPath, [program, ...args], { env, cwd: folder });
  writeFileSync(join(folder, 'devcluster.yml'), config);
  try {
    await devcluster('up', '--no-samples');
    const { endpoints, nodes } = JSON.parse((await devcluster('status', '--json')).stdout);
    await measure({
      devcluster,
      folder,
      env,
      endpoints,
      nodes,
      report,
      addApp: (app) => addApp(endpoints.marathon, app),
    });
    report('load average', loadavg()[0], '');
  } finally {
    await devcluster('down', '--delete-data').catch(() => {});
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Prints a row of the table. */
export function report(what, value, unit, aim = '') {
  console.log(`${what.padEnd(56)}  ${formatFigure(value, unit).padEnd(32)}  ${aim}`.trimEnd());
}

async function addApp(marathon, app) {
  const body = JSON.stringify({ cpus: 0.1, mem: 32, ...app });
  await fetch(`${marathon}/v2/apps`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body });
  await until(
    async () => (await fetch(`${marathon}/v2/apps/${app.id}`)).json(),
    (answer) => answer.app?.tasksRunning === 1,
    100,
  );
}

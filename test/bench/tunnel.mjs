// Measures a task's port from a CI job's container, which reaches its cluster by a tunnel through Docker's API.
import { fileURLToPath } from 'node:url';
import { run } from './measure.mjs';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const docker = async (...args) => (await run('docker', args)).stdout;

/**
 * Starts a job and its cluster with one app, and removes both when `work` has ended.
 * @param work gets a function that measures the app's port from within the job
 */
export async function withTunnel({ name, image, appFile }, work) {
  const mounts = [
    '/var/run/docker.sock:/var/run/docker.sock',
    `${packageFolder}:/package:ro`,
    `${appFile}:/app.json:ro`,
    // With the same Node.js and a Perl, which the router needs, the job uses the image of the nodes that the engine already has.
    `${process.execPath}:/usr/local/bin/node:ro`,
    '/usr/bin/perl:/usr/bin/perl:ro',
  ].map((mount) => `--volume=${mount}`);
  const options = ['--detach', '--init', `--name=${name}`, `--env=DEVCLUSTER_NAME=${name}`, '--entrypoint=sleep'];
  await docker('run', ...options, ...mounts, image, 'infinity');
  const runNode = (...args) => docker('exec', name, 'node', ...args);
  const devcluster = (...args) => runNode('/package/bin/devcluster.js', ...args);
  try {
    await devcluster('up', '--runtime', 'docker', '--engine', 'embedded', '--no-samples', '--nodes', '1');
    await devcluster('deploy', '/app.json');
    const [{ tasks }] = JSON.parse(await devcluster('apps', '--json'));
    const script = `
      const { measurePort } = await import('/package/test/bench/port-forwarder.mjs');
      console.log(JSON.stringify(await measurePort('tunnel', [${tasks[0].ports[0]}, '127.0.0.1'])));`;
    await work(async () => JSON.parse(await runNode('--input-type=module', '-e', script)));
  } finally {
    await devcluster('down', '--delete-data').finally(() => docker('rm', '--force', name));
  }
}

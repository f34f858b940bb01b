// Runs Debian's docker-registry, and reads what was pushed to it.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { runProgram } from '../programs.mjs';

/** Starts a registry on a port that the system chooses, and resolves to its `host` and a function to `close` it. */
export async function startRegistry(folder) {
  const storage = { filesystem: { rootdirectory: join(folder, 'registry') } };
  const file = join(folder, 'registry.yml');
  writeFileSync(file, JSON.stringify({ version: 0.1, log: { level: 'info' }, storage, http: { addr: '127.0.0.1:0' } }));
  const child = spawn('docker-registry', ['serve', file], { detached: true, stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = new Promise((resolve) => child.once('close', resolve));
  const timer = setTimeout(() => child.kill(), 120_000);
  const host = await waitForAddress(child).finally(() => clearTimeout(timer));
  return {
    host,
    async close() {
      child.kill();
      await closed;
    },
  };
}

function waitForAddress(child) {
  return new Promise((resolve, reject) => {
    let lastLine = '';
    createInterface(child.stderr).on('line', (line) => {
      lastLine = line;
      const address = /listening on (127\.0\.0\.1:\d+)/.exec(line)?.[1];
      if (address) resolve(address);
    });
    child.once('error', reject).once('close', () => reject(new Error(`docker-registry has ended: ${lastLine}`)));
  });
}

const manifestTypes = [
  'application/vnd.docker.distribution.manifest.v2+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.oci.image.index.v1+json',
];

async function fetchPath(host, path) {
  const response = await fetch(`http://${host}/v2/${path}`, { headers: { Accept: manifestTypes.join(', ') } });
  if (!response.ok) throw new Error(`the registry responds to ${path} with ${response.status}`);
  return response;
}

const fetchJson = async (host, path) => (await fetchPath(host, path)).json();

/** Maps each `repository:tag` to the `digest` of its image, and to the `code` in the image's /app/code. */
export async function listPushedImages(host) {
  const images = new Map();
  for (const repository of (await fetchJson(host, '_catalog')).repositories)
    for (const tag of (await fetchJson(host, `${repository}/tags/list`)).tags)
      images.set(`${repository}:${tag}`, await readImage(host, repository, tag));
  return images;
}

async function readImage(host, repository, reference) {
  const { manifests, config, layers } = await fetchJson(host, `${repository}/manifests/${reference}`);
  if (manifests) return readImage(host, repository, manifests[0].digest);
  const layer = await fetchPath(host, `${repository}/blobs/${layers.at(-1).digest}`);
  const { stdout } = await runProgram('tar', ['-xzOf', '-', 'app/code'], {
    input: Buffer.from(await layer.arrayBuffer()),
  });
  return { digest: config.digest, code: stdout.trim() };
}

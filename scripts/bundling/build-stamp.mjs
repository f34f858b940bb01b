// Writes which build this is, for what it stores and starts: see common/support/src/package/build-info.ts.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** @param {string} root the package @param {string} dist the finished build */
export async function writeBuildStamp(root, dist) {
  const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
  const made = (await lastCommit(root)) ?? { time: Math.floor(Date.now() / 1000) };
  await writeFile(
    join(dist, 'build.json'),
    `${JSON.stringify({ version, ...made, nodes: await hashOfNodes(dist) })}\n`,
  );
}

/** Undefined without git, and for a package inside of another project's repository. */
export async function lastCommit(root) {
  const git = async (...args) => (await promisify(execFile)('git', ['-C', root, ...args])).stdout.trim();
  try {
    if ((await git('rev-parse', '--show-prefix')) !== '') return undefined;
    const [commit, time] = (await git('log', '-1', '--no-show-signature', '--format=%H %ct')).split(' ');
    return { commit, time: Number(time) };
  } catch {
    return undefined;
  }
}

/** A hash of the programs and pages that nodes run. */
async function hashOfNodes(dist) {
  const names = (await readdir(dist, { recursive: true })).filter((name) =>
    /^(node-host|port-forwarder|router)[^/]*\.cjs$|^console\/.*\.html$/.test(name),
  );
  const hash = createHash('sha256');
  for (const name of names.sort()) hash.update(`${name}\n`).update(await readFile(join(dist, name)));
  return hash.digest('hex').slice(0, 16);
}

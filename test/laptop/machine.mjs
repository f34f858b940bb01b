// Builds and runs a Debian machine in User-Mode Linux, which needs no KVM.
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const bootTimeoutMs = 300_000;
const bootPollMs = 3000;
const keptCharacters = 4000;

const locateScript = (name) => fileURLToPath(new URL(name, import.meta.url));

/** A command after this prefix leaves no process and no mount, even if this process is killed. */
const inNamespaces = ['setpriv', '--pdeathsig', 'KILL', 'unshare', '--pid', '--kill-child', '--mount-proc'];

/**
 * Starts a command outside the terminal's process group, so that only `signal` interrupts it.
 * @returns its pid, and a promise that settles once its output is closed; an error quotes the end of that output
 */
export function startCommand([program, ...args], { cwd, signal, input, stdout = 'pipe' }) {
  signal?.throwIfAborted();
  const stdio = ['pipe', stdout, 'pipe'];
  const child = spawn(program, args, { cwd, signal, stdio, killSignal: 'SIGKILL', detached: true });
  let output = '';
  const keepOutput = (chunk) => {
    output = `${output}${chunk}`.slice(-keptCharacters);
  };
  child.on('error', keepOutput);
  child.stdout?.on('data', keepOutput);
  child.stderr.on('data', keepOutput);
  child.stdin.on('error', () => {}).end(input);
  const ended = new Promise((resolve, reject) =>
    child.on('close', (code, signalName) => {
      if (code === 0) resolve();
      else reject(new Error(`\`${[program, ...args].join(' ')}\` ended with ${code ?? signalName}.\n${output}`));
    }),
  );
  return { pid: child.pid, ended };
}

/** Returns the folder of the image for this build.sh and this Node.js. Only a finished build gets into the cache. */
export async function ensureImage({ cache, workspace, signal }) {
  const script = locateScript('build.sh');
  const hash = createHash('sha256').update(readFileSync(script)).digest('hex').slice(0, 12);
  const image = join(cache, `image-${process.version}-${hash}`);
  console.log(existsSync(image) ? `Reusing ${image}` : `Building ${image}, which takes minutes`);
  if (existsSync(image)) return image;
  const cwd = join(workspace, 'build');
  mkdirSync(cwd);
  // An interrupted mmdebstrap leaves its temporary files.
  await startCommand([...inNamespaces, 'env', `TMPDIR=${workspace}`, script], { cwd, signal }).ended;
  // Another run may have built the image meanwhile.
  if (!existsSync(image)) renameSync(cwd, image);
  return image;
}

/** Boots a copy of the image, passes `use` a function that runs a shell command in it, and then ends the machine. */
export async function withMachine({ workspace, signal: interrupt }, image, use) {
  const cwd = join(workspace, 'machine');
  await startCommand(['cp', '--archive', '--reflink=auto', image, cwd], { signal: interrupt }).ended;
  const lifetime = new AbortController();
  const signal = AbortSignal.any([interrupt, lifetime.signal]);
  const { pid, ended } = startCommand([...inNamespaces, '--net', locateScript('boot.sh')], { cwd, signal });
  const stopped = ended.then(
    () => lifetime.abort(new Error('The machine has shut down.')),
    (error) => lifetime.abort(error),
  );
  const runInMachine = (command, options) =>
    startCommand([locateScript('ssh.sh'), String(pid), command], { cwd, signal, ...options }).ended;
  try {
    await waitForDocker(runInMachine, join(cwd, 'console.log'), signal);
    await use(runInMachine);
  } catch (error) {
    throw signal.reason ?? error;
  } finally {
    lifetime.abort();
    await stopped;
  }
}

async function waitForDocker(runInMachine, consoleFile, signal) {
  const deadline = Date.now() + bootTimeoutMs;
  for (;;) {
    try {
      return await runInMachine('docker version');
    } catch (error) {
      if (Date.now() > deadline)
        throw new Error(`The machine's Docker doesn't respond: ${error.message}${readFileSync(consoleFile)}`);
      await sleep(bootPollMs, undefined, { signal });
    }
  }
}

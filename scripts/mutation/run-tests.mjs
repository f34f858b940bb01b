// Runs tests in a process of their own, which a fault may crash or send into an endless loop.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

/**
 * Runs the given tests until one fails. Without `tests`, it runs those of `main` that aren't slow, or with `all` every test.
 *
 * @param {{ all?: boolean, tests?: { file: string, id: string }[] }} request
 * @returns {Promise<{ files: object[], errors: string[] }>} the times and results of each file's tests, and the errors
 *   outside of tests
 */
export async function runTests(request, { signal, timeoutMs }) {
  // In a process group of its own, the workers can be ended with it.
  const child = fork(fileURLToPath(import.meta.url), { stdio: 'ignore', detached: true });
  const exited = once(child, 'exit');
  const killGroup = () => process.kill(-child.pid, 'SIGKILL');
  const timer = setTimeout(killGroup, timeoutMs);
  let result = { files: [], errors: ['The tests crashed or timed out.'] };
  signal.addEventListener('abort', killGroup);
  child.on('message', (message) => {
    result = message;
    killGroup();
  });
  child.send(request);
  await exited;
  clearTimeout(timer);
  signal.removeEventListener('abort', killGroup);
  signal.throwIfAborted();
  return result;
}

async function serveRequest({ all, tests }) {
  const { createVitest } = await import('vitest/node');
  const queuedAt = new Map();
  const files = [];
  const reporter = {
    onTestModuleQueued: ({ moduleId }) => queuedAt.set(moduleId, Date.now()),
    onTestModuleEnd: (module) => files.push(describeFile(module, queuedAt.get(module.moduleId))),
  };
  process.env.NODE_ENV ??= 'test';
  const vitest = await createVitest('test', {
    watch: false,
    reporters: [reporter],
    ...(tests ? { bail: 1 } : !all && { project: ['main'], tagsFilter: ['!slow'] }),
  });
  await vitest.standalone();
  const specifications = (await vitest.globTestSpecifications()).flatMap(({ project, moduleId }) => {
    const testIds = tests?.filter(({ file }) => file === moduleId).map(({ id }) => id);
    return testIds?.length === 0 ? [] : [project.createSpecification(moduleId, { testIds })];
  });
  const { unhandledErrors } = await vitest.runTestSpecifications(specifications, true);
  process.send({ files, errors: unhandledErrors.map(({ message }) => message) });
}

function describeFile(module, startMs) {
  const file = module.moduleId;
  const tests = [...module.children.allTests()].map((test) => {
    const { startTime = 0, duration = 0 } = test.diagnostic() ?? {};
    const { state } = test.result();
    return { file, id: test.id, name: test.name, state, startMs: startTime, endMs: startTime + duration };
  });
  return { file, isQuick: module.project.name === 'main', hasFailed: !module.ok(), startMs, endMs: Date.now(), tests };
}

if (import.meta.main) process.on('message', serveRequest);

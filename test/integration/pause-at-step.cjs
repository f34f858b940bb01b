// A preload for `node --require`. It prints each step of a save, a restore or `down` that changes something, and blocks
// at the step that PAUSE_STEP names until the file RESUME_FILE exists. Meanwhile a test can cause a fault.
const fs = require('node:fs');
const http = require('node:http');

const counts = new Map();
const readRealTime = performance.now.bind(performance);
const isDown = process.argv.includes('down');
let resumedAt;

function reachStep(kind) {
  counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const step = `${kind} ${counts.get(kind)}`;
  fs.writeSync(2, `[step: ${step}]\n`);
  if (step !== process.env.PAUSE_STEP) return;
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const parent = process.ppid;
  while (!fs.existsSync(process.env.RESUME_FILE) && process.ppid === parent) Atomics.wait(cell, 0, 0, 5);
  resumedAt = readRealTime();
}

/** Keeps a short `--timeout` from passing before the step. Timers of up to a second are pauses, which still pass. */
function stopClockUntilStep() {
  const stoppedAt = readRealTime();
  performance.now = () => stoppedAt + (resumedAt === undefined ? 0 : readRealTime() - resumedAt);
  const startTimer = globalThis.setTimeout;
  globalThis.setTimeout = (run, ms, ...args) => {
    const timer = startTimer(() => (ms > 1000 && resumedAt === undefined ? timer.refresh() : run(...args)), ms);
    return timer;
  };
}

/** Calls `before` with the arguments of each call of a method. */
function watchMethod(object, name, before) {
  const original = object[name];
  object[name] = function (...args) {
    before(...args);
    return original.apply(this, args);
  };
}

function classifyRequest({ method, path }) {
  if (path.startsWith('/devcluster/volumes/data')) return 'download';
  if (method === 'GET') return undefined;
  if (path.startsWith('/devcluster/volumes/swap')) return 'swap';
  if (path.startsWith('/devcluster/volumes/staged')) return method === 'PUT' ? 'upload' : 'discard';
  const trashRoute = /^\/devcluster\/trash\/[0-9a-f]+(?:\/(\w+))?$/.exec(path);
  if (trashRoute)
    return { data: 'copy', swap: 'swap', mark: 'unmark' }[trashRoute[1]] ?? (method === 'PUT' ? 'entry' : 'delete');
  if (/^\/v2\/(apps|pods)\//.test(path)) return path.includes('devclusterPurpose') ? 'stop' : 'start';
  return isDown ? classifyDockerRequest(method, path) : undefined;
}

function classifyDockerRequest(method, path) {
  const removed = method === 'DELETE' && /\/(container|network)s\//.exec(path)?.[1];
  if (removed) return `remove ${removed}`;
  if (/\/containers\/[^/]+\/(stop|kill)/.test(path)) return 'stop container';
  return /\/exec\/[^/]+\/start/.test(path) ? 'exec' : undefined;
}

/** An upload's step is in the middle of its body. Other requests have been sent, but their response isn't read yet. */
function watchRequest(request) {
  const kind = classifyRequest(request);
  let chunkCount = 0;
  if (kind === 'upload') watchMethod(request, 'write', () => ++chunkCount === 2 && reachStep(kind));
  else if (kind) request.once('finish', () => reachStep(kind));
  if (hasRemovedJournal && request.path.startsWith('/v2/') && !counts.has('wait')) reachStep('wait');
  return request;
}

if (process.argv.includes('--timeout')) stopClockUntilStep();
let hasRemovedJournal = false;
const startRequest = http.request;
http.request = (...args) => watchRequest(startRequest(...args));
watchMethod(fs, 'writeFileSync', (path) => String(path).includes('snapshot-journal.json') && reachStep('journal'));
watchMethod(fs.promises, 'rename', (_from, to) => isDown && String(to).endsWith('cluster.json') && reachStep('record'));
watchMethod(fs, 'linkSync', (path) => String(path).endsWith('.partial') && reachStep('publish'));
watchMethod(fs, 'rmSync', (path) => {
  if (!String(path).endsWith('snapshot-journal.json')) return;
  reachStep('close');
  hasRemovedJournal = true;
});

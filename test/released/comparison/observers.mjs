// Each observer returns what a command has changed, so that one difference doesn't repeat in all later steps.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parse } from 'yaml';
import { listPushedImages } from './registry.mjs';

/** Returns a function that reports the files that were written or removed since this call. */
export function observeFiles(folder) {
  const before = readFiles(folder);
  return () => {
    const after = readFiles(folder);
    const written = [...after.keys()].filter((path) => after.get(path) !== before.get(path));
    return {
      written,
      removed: [...before.keys()].filter((path) => !after.has(path)),
      files: Object.fromEntries(written.map((path) => [path, parseFile(path, after.get(path))])),
    };
  };
}

function readFiles(folder) {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .filter((path) => !path.startsWith('.git/'));
  return new Map(paths.sort().map((path) => [path, readFileSync(join(folder, path), 'utf8')]));
}

const parseFile = (path, text) => (/\.(json|ya?ml)$/.test(path) ? (parse(text) ?? {}) : { text });

/** Resolves to a function that reports whether each app's tasks were replaced since this call, and what they run. */
export async function observeApps(marathon, ids, readCode) {
  const before = await fetchApps(marathon);
  return async () => {
    const after = await fetchApps(marathon);
    const observed = { tasks: {}, code: {}, image: {}, commit: {} };
    for (const id of ids) {
      const app = after.get(id);
      const tasks = listRunningTasks(app);
      observed.tasks[id] = describeChange(listRunningTasks(before.get(id)), tasks);
      observed.image[id] = app?.container?.docker?.image;
      observed.commit[id] = app?.labels['devcluster.commit'];
      if (tasks.length > 0) observed.code[id] = await readCode(id, tasks);
    }
    return observed;
  };
}

export async function fetchApps(marathon) {
  // On a busy machine, the server may close an idle connection just as it is used again.
  const response = await fetch(`${marathon}/v2/apps?embed=apps.tasks`, { headers: { Connection: 'close' } });
  if (!response.ok) throw new Error(`Marathon responds with ${response.status}: ${await response.text()}`);
  return new Map((await response.json()).apps.map((app) => [app.id, app]));
}

const listRunningTasks = (app) =>
  (app?.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING').map(({ id }) => id);

function describeChange(before, after) {
  if (after.length === 0) return before.length === 0 ? 'none' : 'stopped';
  const kept = after.filter((id) => before.includes(id)).length;
  if (before.length !== after.length) return `${kept} kept, ${after.length - kept} started`;
  if (kept === 0) return 'replaced';
  return kept === after.length ? 'kept' : `${after.length - kept} replaced`;
}

/** Resolves to a function that reports the tags that were added or overwritten since this call. */
export async function observePushes(registry) {
  const before = await listPushedImages(registry);
  return async () => ({
    pushed: [...(await listPushedImages(registry))]
      .filter(([tag, { digest }]) => before.get(tag)?.digest !== digest)
      .map(([tag, { code }]) => ({ tag, code, overwrites: before.has(tag) })),
  });
}

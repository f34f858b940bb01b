import { mkdirSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { noteLiveApps } from '../../../../src/cli/status/live-apps.ts';
import { judgeLiveFolder } from '../../../../src/cli/status/live-folder-state.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { createProject, useDockerRuntime } from '../recorded-cluster.ts';
import { runningApp, runningTask, stubCluster } from '../stubbed-cluster.ts';

type At = (path: string) => string;

/** Returns what `status` says after a change, about a task that has mounted this folder before. */
async function describeAfter(folder: string, change: (at: At) => void): Promise<string> {
  const project = await createProject({ 'web/dist/main': 'one', 'old/dist/main': 'two' });
  const at: At = (path) => join(project.cwd, path);
  symlinkSync('web/dist', at('link'));
  const responses: Record<string, unknown> = {};
  const { plan } = await stubCluster(project, responses, useDockerRuntime);
  const startedMs = Date.now() + 1;
  const labels = { 'devcluster.live': JSON.stringify({ id: 'a', mounts: { '/app': at(folder) } }) };
  const tasks = [runningTask('web.1', { startedAt: new Date(startedMs).toISOString() })];
  responses['/v2/apps'] = { apps: [runningApp('/web', { labels, tasks })] };
  // The file system's clock lags behind that of `Date`.
  const readFileClock = () => {
    writeFileSync(at('clock'), 'now');
    return statSync(at('clock')).ctimeMs;
  };
  await expect.poll(readFileClock, { interval: 2 }).toBeGreaterThan(startedMs);
  change(at);
  const lines: string[] = [];
  const progress = {
    ...noProgress,
    note: (text: string) => lines.push(text),
    warn: (text: string) => lines.push(text),
  };
  await noteLiveApps({ cwd: project.cwd, progress } as unknown as CommandContext, plan);
  return lines.join('\n');
}

const swap = (at: At, path: string, other: string) => {
  renameSync(at(path), at('away'));
  renameSync(at(other), at(path));
};

it('says that an app runs the files of a folder in which files were saved', async () => {
  const text = await describeAfter('web/dist', (at) => writeFileSync(at('web/dist/new'), ''));
  expect(text).toContain('/web is live: it runs the files in web/dist.');
});

it('says that a folder is gone', async () => {
  const text = await describeAfter('web/dist', (at) => rmSync(at('web/dist'), { recursive: true }));
  expect(text).toMatch(/web\/dist is gone.*`devcluster deploy`/);
  expect(text).not.toContain('runs the files');
});

it('says that a folder was created again', async () => {
  const text = await describeAfter('web/dist', (at) => {
    rmSync(at('web/dist'), { recursive: true });
    mkdirSync(at('web/dist'));
  });
  expect(text).toMatch(/web\/dist (was|may have been) replaced.*`devcluster restart-app \/web`/);
  expect(text).not.toContain('runs the files');
});

it('warns of an older folder that was renamed into place', async () => {
  expect(await describeAfter('web/dist', (at) => swap(at, 'web/dist', 'old/dist'))).toContain('may have been replaced');
});

it('warns of a parent that was renamed into place', async () => {
  expect(await describeAfter('web/dist', (at) => swap(at, 'web', 'old'))).toContain('may have been replaced');
});

it('warns of a link that was pointed elsewhere', async () => {
  const text = await describeAfter('link', (at) => {
    rmSync(at('link'));
    symlinkSync('old/dist', at('link'));
  });
  expect(text).toContain('link may have been replaced');
});

it.for([
  [20, 20, 'replaced'],
  [5, 20, 'mounted'],
  [undefined, 20, 'possibly-replaced'],
  [undefined, 5, 'mounted'],
] as const)(
  'judges a folder born at %s, whose parent has changed at %i, as %s',
  ([birthtimeMs, parentMtimeMs, state]) => {
    const folder = { isLink: false, birthtimeMs, ctimeMs: 20, mtimeMs: 20, parentMtimeMs };
    expect(judgeLiveFolder({ folder, route: [] }, 10)).toBe(state);
  },
);

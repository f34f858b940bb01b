/** @module-tag extended */
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, realpath, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { type Scene, setScene, type TestAgent } from '#mesos/test/conformance/agent/harness';
import { type Budgets, endedSandboxesPath } from '#protocols/devcluster/budgets';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { httpJson } from '#support/http/client';
import { createMesosClient, type MasterState, type MesosClient } from '../../../src/clients/mesos.ts';
import { copyTaskOutput } from '../../../src/features/tasks/copy-output.ts';
import { readTaskLogs } from '../../../src/features/tasks/logs.ts';
import { eventually } from '../../support/eventually.ts';

let scene: Scene;

beforeEach(async () => {
  scene = await setScene();
  return scene.close;
});

const start = (budgets: Partial<Budgets>, flags = {}) => scene.start(flags, encodeServerSettings({ budgets }));
const executors = () => join(scene.work.path, 'slaves/latest/frameworks/framework-1/executors');
const sandboxOf = (id: string) => realpath(join(executors(), id, 'runs/latest'));
const left = async () => (await readdir(executors()).catch(() => [])).sort();

async function finish(id: string, command: string): Promise<void> {
  scene.master.launch(id, command);
  await scene.master.update(id, 'TASK_FINISHED');
}

describe('output over its budget', () => {
  /** Each line has 8 bytes, and is its own number. */
  const first = 1_000_000;
  const lines = (from: number, to: number) =>
    `awk 'BEGIN { for (n = ${first + from}; n < ${first + to}; n++) printf "%d\\n", n }'`;
  const waitFor = (file: string) => `until [ -e ${file} ]; do sleep 0.05; done`;
  const isTrimmed = (sandbox: string, size: number) =>
    eventually(async () => {
      const stats = await stat(join(sandbox, 'stdout'));
      expect(stats.size).toBe(size);
      expect(stats.blocks * 512).toBeLessThan(1.2 * 2 ** 20);
    });

  function clientOf(agent: TestAgent, directory: string): MesosClient {
    const sandbox = async (taskId: string) => ({ taskId, directory, agentUrl: agent.url });
    return { ...createMesosClient({ urls: [] }), state: async () => ({}) as MasterState, sandbox };
  }

  async function logsOf(mesos: MesosClient, tail?: number) {
    const seen: { text: string; dropped: number | undefined }[] = [];
    const options = { follow: false, signal: new AbortController().signal, tasks: async () => [{ id: 'noisy' }] };
    await readTaskLogs(mesos, { ...options, tail, streams: ['stdout'] }, ({ lines, dropped }) => {
      for (const text of lines) seen.push({ text, dropped });
    });
    return seen;
  }

  test('loses its oldest part, which all readers are told', async () => {
    const agent = await start({ output: 1 });
    await finish('noisy', lines(0, 400_000));
    const sandbox = await sandboxOf('noisy');
    await isTrimmed(sandbox, 3_200_000);
    const mesos = clientOf(agent, sandbox);

    const [notice, ...kept] = await logsOf(mesos);
    expect(notice?.text).toMatch(/^devcluster: older output was dropped \([\d.]+ MB of stdout\)/);
    const dropped = (notice?.dropped ?? 0) / 8;
    expect(kept.length).toBe(400_000 - dropped);
    expect(kept.length * 8).toBeGreaterThan(500_000);
    expect(kept.every(({ text }, i) => text === String(first + dropped + i))).toBe(true);
    expect((await logsOf(mesos, 2)).map(({ text }) => text)).toEqual(['1399998', '1399999']);
    expect((await logsOf(mesos, 300_000))[0]).toEqual(notice);
    expect(await logsOf(mesos, kept.length)).toHaveLength(kept.length);
    const raw = await mesos.readRaw(await mesos.sandbox('noisy'), 'stdout', 0, 1e9);
    expect([raw?.offset, raw?.data.length]).toEqual([dropped * 8, kept.length * 8]);
    const asText = await logsOf({ ...mesos, readRaw: async () => undefined });
    expect([asText[0], asText.length]).toEqual([notice, kept.length + 1]);

    const text = [notice!, ...kept].map((line) => `${line.text}\n`).join('');
    expect((await agent.get(`/files/download?path=${sandbox}/stdout`)).text === text).toBe(true);
    const copying = copyTaskOutput(mesos, await mesos.sandbox('noisy'), Promise.resolve(), () => {});
    await expect(copying).rejects.toThrow(/dropped [\d.]+ MB of stdout/);
    const listed: { path: string }[] = (await agent.get(`/files/browse?path=${sandbox}`)).json;
    expect(listed.map(({ path }) => path)).toEqual([`${sandbox}/stderr`, `${sandbox}/stdout`]);
  });

  test('keeps its offsets while the task runs on, with and without an agent', async () => {
    const before = await start({ output: 1 });
    const steps = [waitFor('a'), lines(0, 200_000), waitFor('b'), lines(200_000, 400_000), 'touch done', 'sleep 600'];
    scene.master.launch('noisy', steps.join('; '));
    await scene.master.update('noisy', 'TASK_RUNNING');
    const sandbox = await sandboxOf('noisy');
    await scene.clock.advance(2000);
    await writeFile(join(sandbox, 'a'), '');
    await isTrimmed(sandbox, 1_600_000);
    await before.service.stop();
    await writeFile(join(sandbox, 'b'), '');
    await eventually(() => expect(existsSync(join(sandbox, 'done'))).toBe(true));

    const agent = await start({ output: 1 });
    await isTrimmed(sandbox, 3_200_000);
    const read = async (offset: number) =>
      (await agent.get(`/files/read?path=${sandbox}/stdout&offset=${offset}&length=8`)).json;
    expect(await read(399_000 * 8)).toEqual({ offset: 399_000 * 8, data: '1399000\n' });
    const oldest: { offset: number; data: string } = await read(0);
    expect(oldest.data).toBe(`${first + oldest.offset / 8}\n`);
    expect(scene.master.statesOf('noisy')).toEqual(['TASK_STARTING', 'TASK_RUNNING']);
  });
});

describe('sandboxes of ended tasks', () => {
  test('are removed oldest first when they are too large', async () => {
    await start({ endedSandboxes: 1 });
    for (const id of ['a', 'b', 'c']) await finish(id, 'head -c 400000 /dev/urandom >file');
    await scene.clock.advance(30_000);
    await eventually(async () => expect(await left()).toEqual(['b', 'c']));
  });

  test('count after a restart of the agent, even those that its journal has dropped', async () => {
    const flags = { max_completed_executors_per_framework: '1' };
    const agent = await start({}, flags);
    scene.master.launch('runs', 'sleep 600');
    for (const id of ['a', 'b', 'c', 'd']) await finish(id, 'true');
    await scene.master.heard();
    await agent.service.stop();
    await start({ endedSandboxCount: 2 }, flags);
    await scene.clock.advance(30_000);
    await eventually(async () => expect(await left()).toEqual(['c', 'd', 'runs']));
  });

  test('are removed on request, without running tasks, later ones, and what their links lead to', async () => {
    const agent = await start({});
    const volume = join(scene.work.path, 'volumes/roles/a/b');
    await mkdir(volume, { recursive: true });
    await writeFile(join(volume, 'data'), 'kept');
    scene.master.launch('runs', 'sleep 600');
    await finish('ended', `ln -s ${volume} volume; mkdir -p c/d; chmod a-w c`);
    const found: { count: number; until: number } = (await agent.get(endedSandboxesPath)).json;
    expect(found.count).toBe(1);
    await scene.clock.advance(5);
    await finish('later', 'true');
    const remove = (until: unknown) =>
      httpJson(`${agent.url}${endedSandboxesPath}?until=${until}`, { method: 'DELETE' });
    expect((await remove('soon')).status).toBe(400);
    expect((await remove(found.until)).json).toEqual(found);
    expect(await left()).toEqual(['later', 'runs']);
    expect(await readFile(join(volume, 'data'), 'utf8')).toBe('kept');
  });
});

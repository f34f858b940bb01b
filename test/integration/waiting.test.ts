import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { observe } from './observe.ts';
import type { Result } from './shell.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

/** Commands that wait, while something happens to their cluster. */

let workspace: Workspace;

beforeAll(async () => {
  workspace = await createWorkspace();
  await workspace.run('up', '--no-samples', '--json').json();
});
afterAll(() => workspace.close());

/** Starts a command, and waits until it has written something. */
async function begin(text: string, ...args: string[]): Promise<Promise<Result>[]> {
  const { child, ended } = workspace.spawn(...args);
  const seen = new Promise<void>((resolve) => {
    let written = '';
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk) => {
        written += chunk;
        if (written.includes(text)) resolve();
      });
  });
  await Promise.race([seen, ended]);
  // A list, since a promise of a promise would resolve with the inner one.
  return [ended];
}

async function define(name: string, definition: object): Promise<string> {
  const file = `${name}.json`;
  await writeFile(join(workspace.folder, file), JSON.stringify({ id: `/${name}`, cpus: 0.01, mem: 16, ...definition }));
  return file;
}

it('a deployment is done although the Marathon that led hangs', async () => {
  const flag = join(workspace.folder, 'flag');
  const healthChecks = [{ protocol: 'COMMAND', command: { value: `test -e ${flag}` }, intervalSeconds: 1 }];
  const file = await define('patient', { cmd: 'exec sleep 1000', healthChecks });
  const leading = await observe(workspace).leader('marathon');
  const [deploying] = await begin(': running', 'deploy', file);
  expect((await workspace.spawn('node', 'pause', leading)).code).toBe(0);
  await writeFile(flag, '');
  const result = await deploying!;
  expect(result.code, result.stderr).toBe(0);
  expect((await workspace.spawn('node', 'resume', leading)).code).toBe(0);
  await observe(workspace).statusUntil(({ state }) => state === 'running');
  await workspace.run('remove', '/patient', '--json').json();
});

it('a job goes on when agents restart, and ends when its cluster does', async () => {
  const flag = join(workspace.folder, 'go-on');
  const script = `echo began; until test -e ${flag}; do sleep 0.1; done; echo ended; exit 3`;
  const [job] = await begin('began', 'job', 'run', '--', 'sh', '-c', script);
  expect((await workspace.run('restart', 'mesos-agent')).code).toBe(0);
  await writeFile(flag, '');
  expect(await job).toMatchObject({ code: 3, stdout: 'began\nended\n' });

  const [other] = await begin('began', 'job', 'run', '--', 'sh', '-c', 'echo began; sleep 1000');
  expect((await workspace.run('restart')).code).toBe(0);
  expect(await other).toMatchObject({ code: 7, stderr: expect.stringContaining('its node was stopped') });
});

it('nothing waits for a cluster that is removed', async () => {
  // It ends again and again, so that there is always an event.
  const talking = await define('talking', { cmd: 'echo began; exec sleep 1', backoffFactor: 1 });
  const ill = await define('ill', {
    cmd: 'exec sleep 1000',
    healthChecks: [{ protocol: 'TCP', gracePeriodSeconds: 600 }],
  });
  const waiting = [
    ...(await begin('began', 'deploy', '--watch', talking)),
    ...(await begin('began', 'logs', '-f', '/talking')),
    ...(await begin('/talking', 'events')),
    ...(await begin(': running', 'deploy', ill)),
    ...(await begin(workspace.cluster, 'status', '--watch')),
  ];
  expect((await workspace.run('down')).code).toBe(0);
  for (const { code, stderr } of await Promise.all(waiting))
    expect([code, stderr]).toEqual([5, expect.stringContaining(`The cluster '${workspace.cluster}' was removed`)]);
  expect(workspace.leftovers()).toEqual([]);
});

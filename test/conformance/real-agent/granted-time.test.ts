// Which time an upstream agent's `docker stop` gives a task. A script stands in for the docker command.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createManualClock } from '../../support/manual-clock.ts';
import { shells } from '../../support/shells.ts';
import { skipped } from '../../support/skipped.ts';
import { createStoppingAgent, taskId, volumeId, volumes } from './stopping-agent.ts';

const title = "an upstream agent's docker stop";

/** The container runs while the file `running` exists, and the file `broken` makes the command fail. */
const dockerScript = `
[ "$1" != version ] || exec echo 1.44
while [ -e running ]; do sleep 0.02; done
[ ! -e broken ]`;

const createAgent = (clock = createManualClock()) => createStoppingAgent({ dockerScript, clock });

describe.skipIf(skipped(process.platform === 'linux', title, 'it needs /proc'))(title, () => {
  it.each(shells)(
    'keeps the granted time through a repeated kill and a withdrawal, in $name',
    async ({ command: shell }) => {
      const { workDir, stops, runStop, listCalls } = createAgent();
      writeFileSync(join(workDir, 'running'), '');
      stops.request('long', { volumes, taskIds: ['another', taskId] });
      stops.request('short', { volumes: [{ id: volumeId, graceMs: 0 }] });
      expect(stops.readProgress('long').stoppingTaskIds).toEqual([]);
      const first = runStop(0, { shell });
      await expect.poll(listCalls).toEqual(['stop -t 600']);
      expect(stops.readProgress('long').stoppingTaskIds).toEqual([taskId]);
      stops.withdraw('long');
      first.child.kill('SIGKILL');
      const second = runStop(0, { shell });
      await expect.poll(listCalls).toEqual(['stop -t 600', 'wait']);
      rmSync(join(workDir, 'running'));
      expect(await second.exitCode).toBe(0);
    },
  );

  it('stops a task while the sidecar is away', async () => {
    const { stops, runStop, closeSidecar, listCalls } = createAgent();
    stops.request('a', { volumes });
    await closeSidecar();
    expect(await runStop(0).exitCode).toBe(0);
    expect(listCalls()).toEqual(['stop -t 600']);
  });

  it('tries again after a failure', async () => {
    const { workDir, stops, runStop, listCalls } = createAgent();
    writeFileSync(join(workDir, 'broken'), '');
    stops.request('a', { volumes });
    expect([await runStop(5).exitCode, await runStop(5).exitCode]).toEqual([1, 1]);
    expect(listCalls()).toEqual(['stop -t 600', 'stop -t 600']);
  });

  it.each([
    ['a shorter time', { volumes: [{ id: volumeId, graceMs: 1000 }] }, true],
    ['another volume', { volumes: [{ id: 'other', graceMs: 9000 }] }, true],
    ['another task', { volumes, taskIds: [`${taskId}0`] }, true],
    ['no task', { volumes, taskIds: [] }, true],
    ['an id with a line break', { volumes: [{ id: `x\n9 ${volumeId}`, graceMs: 9000 }] }, true],
    ['a container that the agent destroys', { volumes }, false],
  ])('keeps its own time after a request for %s', async (_, request, isExecutor) => {
    const { stops, runStop, listCalls } = createAgent();
    stops.request('a', request);
    await runStop(5, { isExecutor }).exitCode;
    expect(listCalls()).toEqual(['stop -t 5']);
  });

  it.each(['was withdrawn', 'has expired'])('keeps its own time if the request %s', async (end) => {
    const clock = createManualClock();
    const { stops, runStop, listCalls } = createAgent(clock);
    stops.request('a', { volumes });
    await (end === 'was withdrawn' ? stops.withdraw('a') : clock.advance(62_000));
    await runStop(5).exitCode;
    expect(listCalls()).toEqual(['stop -t 5']);
  });

  it("goes on if the grant can't be written, which the sender learns", async () => {
    const { workDir, stops, runStop, listCalls } = createAgent();
    writeFileSync(join(workDir, 'graceful-stops'), '');
    stops.request('a', { volumes });
    await runStop(5).exitCode;
    expect(listCalls()).toEqual(['stop -t 5']);
    expect(stops.withdraw('a').volumes).toEqual([]);
  });
});

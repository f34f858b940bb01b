import { expect, it, onTestFinished, vi } from 'vitest';
import { blockedLookupsPath } from '#protocols/devcluster/blocked-names';
import { exitCodes } from '#support/errors';
import type { Context } from '../../../../src/cli/commands.ts';
import { printBlockedLookups } from '../../../../src/cli/events/blocked-events.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, recordCluster, startCommand } from '../recorded-cluster.ts';

/** Runs `events` on a cluster with an empty history, which has blocked one name long ago and another one just now. */
async function startEvents(...args: string[]) {
  const lookup = (name: string, at: Date) => ({ name, pattern: '*.test', firstAt: at, lastAt: at });
  const url = await startStubServer((path) => ({
    json:
      path === blockedLookupsPath ? [lookup('old.test', new Date(0)), lookup('db.test', new Date())] : { entries: [] },
  }));
  const project = await createProject({
    'devcluster.yml': { name: 'test', nodes: 1, network: { blocked: ['*.test'] } },
  });
  await recordCluster(project, url);
  const { output, exitCode } = startCommand(project, 'events', '--json', ...args);
  const listEvents = () => output.stdout.split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
  return { output, exitCode, listEvents };
}

it('prints a blocked name among the live events', async () => {
  const { listEvents } = await startEvents();
  await expect.poll(listEvents).toMatchObject([{ eventType: 'blocked_event', name: 'db.test', pattern: '*.test' }]);
});

it('prints a blocked name while it follows the history', async () => {
  const { listEvents } = await startEvents('--since', '1h', '--follow');
  await expect.poll(listEvents).toMatchObject([{ type: 'blocked', name: 'db.test' }]);
});

it('prints each name that was blocked within --since once', async () => {
  const { exitCode, listEvents } = await startEvents('--since', '1h');
  expect(await exitCode).toBe(exitCodes.ok);
  expect(listEvents()).toMatchObject([{ type: 'blocked', name: 'db.test' }]);
});

it("leaves blocked names out of one app's history", async () => {
  const { exitCode, listEvents } = await startEvents('--since', '1h', '--app', '/web');
  expect(await exitCode).toBe(exitCodes.ok);
  expect(listEvents()).toEqual([]);
});

it('rejects --type together with --since', async () => {
  const { exitCode, output } = await startEvents('--since', '1h', '--type', 'status_update');
  expect(await exitCode).toBe(exitCodes.usage);
  expect(output.stdout + output.stderr).toContain("doesn't work with --since");
});

/** Follows two names since 11:00, and stops during the second round of requests. */
async function followForTwoRounds() {
  const { setTimeout } = globalThis;
  const rounds: string[] = [];
  const timer = vi.spyOn(globalThis, 'setTimeout').mockImplementation((run, ms, ...args) => {
    if (ms !== 1000) return setTimeout(run, ms, ...args);
    rounds.push('pause');
    return setTimeout(run, 0, ...args);
  });
  onTestFinished(() => timer.mockRestore());
  const stop = new AbortController();
  const [before, first, last] = ['10', '12', '13'].map((hour) => `2026-01-01T${hour}:00:00.000Z`);
  const url = await startStubServer(() => {
    if (rounds.push('request') > 1) stop.abort();
    return {
      json: [
        { name: 'old.test', pattern: '*.test', firstAt: before, lastAt: last },
        { name: 'new.test', pattern: '*.test', firstAt: first, lastAt: last },
      ],
    };
  });
  let plan!: ClusterPlan;
  const project = await createProject({ 'devcluster.yml': { nodes: 1, network: { blocked: ['*.test'] } } });
  await recordCluster(project, url, (record) => (plan = record.plan));
  const events: unknown[] = [];
  const output = { style: createStyle(false), event: (event: unknown) => events.push(event) };
  const context = { output, options: { since: '1h' } } as unknown as Context<'events'>;
  rounds.length = 0;
  await printBlockedLookups(context, plan, Date.parse('2026-01-01T11:00:00Z'), stop.signal);
  return { events, rounds };
}

it('prints a name once while it follows, dated by its first look-up unless that was before --since', async () => {
  const { events, rounds } = await followForTwoRounds();
  expect(rounds).toEqual(['request', 'pause', 'request']);
  expect(events).toEqual([
    { type: 'blocked', at: '2026-01-01T13:00:00.000Z', name: 'old.test', pattern: '*.test' },
    { type: 'blocked', at: '2026-01-01T12:00:00.000Z', name: 'new.test', pattern: '*.test' },
  ]);
});

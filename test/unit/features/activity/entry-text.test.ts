import { describe, expect, it } from 'vitest';
import { recordInterceptionEnd, recordStatus } from '#marathon/activity/apps';
import { activityLimits, addEntry, addOrCountEntry, createActivityLog, entriesOf } from '#marathon/activity/log';
import { computeAgentPollDelay, type KnownNodes, recordAgents } from '#marathon/activity/nodes';
import { createActivityRecorder } from '#marathon/activity/recorder';
import type { MarathonState } from '#marathon/core/state';
import { noLogger } from '#support/logging/logger';
import { systemClock } from '#support/time/clock';
import { formatActivityEntry } from '../../../../src/features/activity/entry-text.ts';
import { partialActivity } from '../../../../src/features/activity/partial.ts';
import { buildAppInfo } from '../../../support/builders.ts';

const version = '2026-01-01T00:00:00.000Z';

function newLog() {
  const time = { now: Date.parse(version) };
  const log = createActivityLog([], { now: () => time.now, onChange: () => {} });
  const crash = (app: string, message: string) =>
    addOrCountEntry(log, { type: 'crash', app, version, message, taskId: 't', upMs: 5 });
  const change = (app: string, type: 'deployment' | 'removal' = 'deployment') => addEntry(log, { type, app, version });
  return { log, time, crash, change };
}

describe('the history', () => {
  it('counts repeats in one entry, also with others between them, but not hours later', () => {
    const { log, time, crash } = newLog();
    for (const message of ['a', 'b', 'a', 'a']) crash('/web', message);
    time.now += 3_600_000;
    crash('/web', 'a');
    expect(entriesOf(log, '/web')).toMatchObject([{ count: 1 }, { message: 'a', count: 3 }, { count: 1 }]);
  });

  it("keeps other apps' entries and its own deployment during a crash loop", () => {
    const { log, crash, change } = newLog();
    change('/db');
    change('/web');
    for (let i = 0; i < 3000; i++) crash('/web', `exit ${i}`);
    expect(entriesOf(log, '/db')).toHaveLength(1);
    expect(entriesOf(log, '/web')).toHaveLength(activityLimits.perApp + 1);
    expect(entriesOf(log, '/web')[0]?.type).toBe('deployment');
  });

  it('limits the number of removed apps and the total number of entries', () => {
    const { log, crash, change } = newLog();
    change('/db');
    for (let i = 0; i < 300; i++) change(`/gone${i}`, 'removal');
    expect(log.entries.size).toBe(activityLimits.removedApps + 1);
    expect(entriesOf(log, '/gone299')).toHaveLength(1);
    for (let i = 0; i < 3000; i++) crash(`/app${i % 100}`, `exit ${i}`);
    expect([...log.entries.values()].flat()).toHaveLength(activityLimits.total);
    expect(entriesOf(log, '/db')).toHaveLength(1);
  });

  it('ends with the removal of an app whose task crashes before it is stopped', () => {
    const { log, change } = newLog();
    const spec = { id: '/web', versionInfo: { lastConfigChangeAt: version }, healthChecks: [] };
    const marathon = {
      specs: new Map(),
      oldSpecs: { get: () => spec },
      instances: { get: () => ({ id: 'i', appId: '/web', appVersion: version, goal: 'Running' }) },
      kills: new Map(),
      health: new Map(),
    } as unknown as MarathonState;
    change('/web', 'removal');
    const event = { taskStatus: 'TASK_FAILED', taskId: 't' } as Parameters<typeof recordStatus>[2];
    recordStatus(log, marathon, event, { killedForChecks: new Set() });
    expect(entriesOf(log, '/web')).toMatchObject([{ type: 'removal' }]);
  });

  it('counts a kill for a failed check that Mesos announces with TASK_KILLING', () => {
    const { log } = newLog();
    const id = 'web.instance-6e9074ef-fa65-11ee-8000-0242ac110002';
    const spec = { id: '/web', version, versionInfo: { lastConfigChangeAt: version }, healthChecks: [], env: {} };
    const marathon = {
      specs: new Map([['/web', spec]]),
      oldSpecs: { get: () => spec },
      instances: new Map([[id, { id, appId: '/web', appVersion: version, goal: 'Running' }]]),
      kills: new Map([[id, {}]]),
      sources: { now: () => 0 },
      health: new Map(),
    } as unknown as MarathonState;
    const stops = { killedForChecks: new Set([id]) };
    for (const taskStatus of ['TASK_KILLING', 'TASK_KILLED'])
      recordStatus(log, marathon, { taskStatus, taskId: `${id}._app.1` } as Parameters<typeof recordStatus>[2], stops);
    expect(entriesOf(log, '/web')).toMatchObject([{ type: 'crash', count: 1 }]);
  });

  it("keeps an app's deployment however often the app is intercepted", () => {
    const { log, change } = newLog();
    change('/web');
    for (let i = 0; i < 100; i++) addEntry(log, { type: 'interception', app: '/web', state: 'began' });
    expect(entriesOf(log, '/web')).toHaveLength(activityLimits.perApp + 1);
    expect(entriesOf(log, '/web')[0]?.type).toBe('deployment');
  });

  it('ends with the removal of an intercepted app', () => {
    const { log, change } = newLog();
    addEntry(log, { type: 'interception', app: '/web', state: 'began' });
    change('/web', 'removal');
    recordInterceptionEnd(log, '/web');
    expect(entriesOf(log, '/web').at(-1)?.type).toBe('removal');
  });

  it('ends the interceptions of the previous leader', () => {
    const began = addEntry(newLog().log, { type: 'interception', app: '/web', state: 'began' });
    const recorder = createActivityRecorder({
      stored: { entries: [began], nodes: new Map(), paths: [] },
      writer: { put: () => {} },
      clock: systemClock,
      log: noLogger,
    } as unknown as Parameters<typeof createActivityRecorder>[0]);
    recorder.close();
    expect(recorder.read({ app: '/web' })).toMatchObject([{ state: 'began' }, { state: 'ended' }]);
  });

  it("is stored at once when it is cleared, even if another document can't be", () => {
    const removed: string[] = [];
    const put = () => {
      throw new Error('too large');
    };
    const recorder = createActivityRecorder({
      stored: { entries: [newLog().change('/web')], nodes: new Map(), paths: [] },
      writer: { put, remove: (path: string) => removed.push(path) },
      clock: systemClock,
      log: noLogger,
    } as unknown as Parameters<typeof createActivityRecorder>[0]);
    recorder.clear('/web');
    const atOnce = [...removed];
    recorder.close();
    expect(atOnce).toEqual(['activity/web']);
  });

  it('records that a node was lost and came back, and polls the master only while it is lost', () => {
    const { log } = newLog();
    const nodes: KnownNodes = new Map();
    const agent = { id: 'S1', pid: 'slave(1)@h:1', hostname: 'h', active: true, attributes: { node: 'node-1' } };
    recordAgents(log, nodes, { slaves: [agent] }, true);
    recordAgents(log, nodes, { slaves: [] }, false);
    recordAgents(log, nodes, { slaves: [], recovered_slaves: [agent] }, true);
    expect(computeAgentPollDelay(nodes, log.now())).toBeUndefined();
    recordAgents(log, nodes, { slaves: [] }, true);
    expect(computeAgentPollDelay(nodes, log.now())).toBeDefined();
    recordAgents(log, nodes, { slaves: [{ ...agent, id: 'S2' }] }, true);
    expect(computeAgentPollDelay(nodes, log.now())).toBeUndefined();
    expect(entriesOf(log, '/').map((entry) => formatActivityEntry(entry, undefined))).toMatchObject([
      { subject: 'node-1', text: 'became unreachable' },
      { subject: 'node-1', text: 'is back' },
    ]);
  });

  it("is marked as partial when it is derived from Marathon's standard API alone", () => {
    const [scaled, failed] = ['2026-01-02T00:00:00.000Z', '2026-01-03T00:00:00.000Z'];
    const app = buildAppInfo({
      id: '/web',
      instances: 2,
      labels: { 'devcluster.commit': 'c0ffee1234' },
      versionInfo: { lastConfigChangeAt: version, lastScalingAt: scaled },
      lastTaskFailure: { timestamp: failed, message: 'Command exited with status 3', version: scaled },
    });
    const { entries, partial } = partialActivity([app], {});
    expect(partial).toBe(true);
    expect(entries.map((entry) => formatActivityEntry(entry, undefined).text)).toEqual([
      'deployment of commit c0ffee1',
      'scaling to 2 instances',
      'exited with 3',
    ]);
    expect(partialActivity([app], { since: Date.parse(failed) }).entries).toMatchObject([{ exitCode: 3, version }]);
  });
});

/** @module-tag extended */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { resumeNodes } from '../../../../src/cluster/nodes/start-actions.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { Runtime, UnitStatus } from '../../../../src/runtime/types.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../fakes.ts';

const formatReport = (version: string, mode: string) =>
  `Zookeeper version: ${version}-5a02a05, built on\nMode: ${mode}\n`;

/** A server's successive responses to `srvr` after its leader has gone. */
const listFailoverReports = (version: string, finalMode: string) => [
  formatReport(version, 'follower'),
  'This ZooKeeper instance is not currently serving requests\n',
  '',
  formatReport(version, finalMode),
];

/** Starts a server that takes each response from `reports`. */
async function startServer(reports: string[]): Promise<{ host: string; port: number }> {
  const server = createServer((socket) => socket.once('data', () => socket.end(reports.shift() ?? '')));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

/** Brings back node-3, whose ZooKeeper led, while the other two elect node-2. */
async function bringBackLeader(
  kind: 'heal' | 'resume',
  faults: Record<string, Partial<UnitStatus>>,
  version = '3.8.0',
) {
  const config = applyDefaults({}, 'test');
  const allocation = { ...makeAllocation(config), imageSet: 'clusterd' as const };
  const plan = makePlan({ config, allocation, runtime: 'docker', engine: 'mesos' });
  const successorReports = listFailoverReports(version, 'leader');
  for (const [i, reports] of [listFailoverReports(version, 'follower'), successorReports, []].entries()) {
    const { services } = plan.nodes[i]!.units.find(({ id }) => id.endsWith('/zookeeper'))!;
    Object.assign(services[0]!, { probe: await startServer(reports) });
  }
  const statuses = plan.nodes.flatMap(({ name, units }) =>
    units.map(({ id }) => ({
      id,
      node: name,
      state: 'running',
      stoppedServices: [],
      partitioned: false,
      ...faults[name],
    })),
  );
  let moment = 'never';
  const recordMoment = async () => {
    moment = successorReports.length === 0 ? 'after the election' : 'at once';
  };
  const runtime = {
    inspect: async () => statuses,
    partition: recordMoment,
    resume: recordMoment,
  } as unknown as Runtime;
  await resumeNodes(runtime, plan, [{ kind, node: plan.nodes[2]! }], new AbortController().signal);
  return moment;
}

describe('a node whose upstream ZooKeeper was the leader', () => {
  const partitioned = { 'node-3': { partitioned: true } };

  it.each([
    ['3.8.0', 'after the election'],
    ['3.9.1', 'after the election'],
    ['3.9.2', 'at once'],
    ['3.10.0', 'at once'],
  ])('with version %s is reconnected %s', async (version, moment) => {
    expect(await bringBackLeader('heal', partitioned, version)).toBe(moment);
  });

  it('is resumed after the election', async () => {
    expect(await bringBackLeader('resume', { 'node-3': { state: 'paused' } })).toBe('after the election');
  });

  it('is reconnected at once if the others have no majority', async () => {
    expect(await bringBackLeader('heal', { ...partitioned, 'node-1': { state: 'paused' } })).toBe('at once');
  });

  it('waits for no election if it was never cut off', async () => {
    expect(await bringBackLeader('heal', {})).toBe('at once');
  });
});

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { problems } from '#protocols/marathon/definition/problem';
import { validateRoleChange } from '#protocols/marathon/definition/validate';
import { DevclusterError } from '#support/errors';
import {
  type ChangeOptions,
  createMarathonClient,
  type MarathonClient,
  marathonError,
} from '../../../../src/clients/marathon.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { runDeployment } from '../../../../src/features/rollout/run-deployment.ts';
import { submitWhenUnlocked } from '../../../../src/features/rollout/submit-when-unlocked.ts';
import { trackOwnDeployments } from '../../../../src/features/targets/own-deployments.ts';
import { withHint } from '../../../../src/fixture/hints.ts';
import { buildDestination, buildMarathonClient } from '../../../support/builders.ts';
import { createApp } from '../fake-data-cluster.ts';
import { emptyState } from '../scripted-marathon.ts';

const result = { version: '2026-01-01T00:00:00.000Z', deploymentId: 'new' };

/** A change of an app that a deployment locks. */
async function lockedChange({ force }: ChangeOptions) {
  const body = { message: 'App is locked', deployments: [{ id: 'old' }] };
  if (!force) throw marathonError('PUT', '/v2/apps/a', 409, JSON.stringify(body));
  return result;
}

it.each([
  ['a lock', problems.locked(['old'])],
  ['too many deployments', problems.tooManyDeployments(100)],
  ['another role', { status: 422, body: { message: 'Object is not valid', details: validateRoleChange('a', 'b') } }],
])("the error about %s names no parameter of Marathon's API", (_, { status, body }) => {
  const error = withHint(marathonError('PUT', '/v2/apps/a', status, JSON.stringify(body))) as DevclusterError;
  expect(error.message).not.toMatch(/force=true|the option `force|password/);
});

describe('a deployment that blocks a change', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'deployments-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const change = (shared: boolean) =>
    submitWhenUnlocked(
      {
        marathon: { ...emptyState, putApp: (_, options = {}) => lockedChange(options) } as MarathonClient,
        ownDeployments: trackOwnDeployments(folder, shared),
      },
      { kind: 'putApp', app: { id: '/a' } },
    );

  it("is cancelled on the user's own cluster, but not on a shared one", async () => {
    expect(await change(false)).toBe(result);
    await expect(change(true)).rejects.toMatchObject({ code: 'MARATHON_CONFLICT' });
  });

  it('blocks while a command waits for it, and is cancelled after that command has ended', async () => {
    trackOwnDeployments(folder, false).begin('old');
    await expect(change(false)).rejects.toMatchObject({ code: 'MARATHON_CONFLICT' });
    writeFileSync(join(folder, 'old'), JSON.stringify({ pid: process.pid, startTime: 'of a process before' }));
    expect(await change(true)).toBe(result);
  });

  it('is cancelled when a command that still runs no longer waits for it, as with `deploy --watch`', async () => {
    const marathon = buildMarathonClient({
      async *events() {
        yield { eventType: 'event_stream_attached' };
      },
      deployments: () => Promise.reject(new Error('no answer')),
    });
    const context = {
      progress: { steps: () => [] },
      signal: new AbortController().signal,
    } as unknown as OperationContext;
    const ownDeployments = trackOwnDeployments(folder, false);
    const place = {
      name: 'dev',
      url: 'http://dev',
      marathon,
      mesos: async () => undefined,
      ownDeployments,
    };
    const old = { title: 'deploy /a', apps: ['/a'], change: async () => ({ ...result, deploymentId: 'old' }) };
    await expect(runDeployment(context, place, old, { timeoutSeconds: 120 })).rejects.toThrow('no answer');
    expect(await change(false)).toBe(result);
  });
});

describe('a command whose Marathon becomes unreachable after it has accepted the change', () => {
  it('says that the change is stored', async () => {
    const answers = [Promise.resolve([])];
    const marathon = buildMarathonClient({
      async *events() {
        yield { eventType: 'event_stream_attached' };
      },
      deployments: () =>
        answers.shift() ?? Promise.reject(new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'no answer')),
    });
    const context = {
      progress: { steps: () => [] },
      signal: new AbortController().signal,
    } as unknown as OperationContext;
    // Records can't be written below a file; that doesn't fail the deployment.
    const ownDeployments = trackOwnDeployments('/dev/null/deployments', false);
    const place = {
      name: 'dev',
      url: 'http://dev',
      marathon,
      mesos: async () => undefined,
      ownDeployments,
    };
    await expect(
      runDeployment(
        context,
        place,
        { title: 'deploy /a', apps: ['/a'], change: async () => result },
        { timeoutSeconds: 0.001 },
      ),
    ).rejects.toMatchObject({
      code: 'SERVICE_UNREACHABLE',
      message: expect.stringContaining('Marathon has stored the change'),
    });
  });
});

describe('a change whose Marathon fails before it responds', () => {
  /** Removes an app through a Marathon that doesn't lead, and that first responds with this 502. */
  async function removeThroughProxy(message: string) {
    const responses = [{ status: 502, body: { message } as object }];
    const server = createServer((_, response) => {
      const { status, body } = responses.shift() ?? { status: 200, body: result };
      response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const marathon = createMarathonClient({ urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] });
    return submitWhenUnlocked(
      buildDestination({
        marathon: { ...marathon, ...emptyState },
        ownDeployments: { isAbandoned: () => false },
      }),
      { kind: 'removeApp', id: '/a' },
    ).finally(() => server.close());
  }

  it('is repeated if it was forwarded to the leader, but not stored', { tags: ['slow'] }, async () => {
    expect(await removeThroughProxy('Connection to leader failed: socket hang up')).toEqual(result);
  });

  it('fails at once if there was no leader to forward it to', async () => {
    await expect(removeThroughProxy('Could not determine the current leader')).rejects.toMatchObject({
      code: 'SERVICE_UNREACHABLE',
      details: expect.not.objectContaining({ unanswered: true }),
    });
  });
});

describe('an abandoned stop of an app with a volume', () => {
  const start = { kind: 'patchApp', id: '/db', fields: { instances: 1 } } as const;

  /** The task ends after it has been listed this often. `states` gets its state at each forced change. */
  function createDestination(engine: string, listings: number) {
    const app = createApp('/db');
    const states: string[] = [];
    let remaining = listings;
    const readState = () => (remaining < 0 ? 'TASK_KILLED' : 'TASK_RUNNING');
    const send = (options: ChangeOptions) => {
      if (options.force) states.push(readState());
      return lockedChange(options);
    };
    const marathon = {
      ...emptyState,
      info: async () => ({ version: '1.11.24' }),
      deployments: async () => [{ id: 'old', affectedApps: ['/db'] }],
      pods: async () => [],
      async appsWithTasks() {
        remaining--;
        return [{ ...app, tasks: app.tasks.map((task) => ({ ...task, state: readState() })) }];
      },
      patchApp: (_id: string, _fields: object, options: ChangeOptions = {}) => send(options),
      removeApp: (_id: string, options: ChangeOptions = {}) => send(options),
    };
    const cluster = { plan: { nodes: [{ units: [{ services: [{ component: 'marathon', engine }] }] }] } };
    const destination = buildDestination({ marathon, cluster, ownDeployments: { isAbandoned: () => true } });
    return { destination, states };
  }

  it.each([
    ['a start on the upstream Marathon', 'TASK_KILLED', 'mesos', start],
    ['a start on the embedded Marathon', 'TASK_RUNNING', 'embedded', start],
    ['a removal', 'TASK_RUNNING', 'mesos', { kind: 'removeApp', id: '/db' }],
  ] as const)('is cancelled by %s when the task is %s', async (_, state, engine, change) => {
    const { destination, states } = createDestination(engine, 2);
    await submitWhenUnlocked(destination, change);
    expect(states).toEqual([state]);
  });

  it("refuses a start on the upstream Marathon if the task doesn't end in time", async () => {
    const { destination, states } = createDestination('mesos', Infinity);
    await expect(submitWhenUnlocked(destination, start, false, { deadline: performance.now() })).rejects.toMatchObject({
      code: 'MARATHON_CONFLICT',
      message: expect.stringContaining('/db is still stopping'),
    });
    expect(states).toEqual([]);
  });
});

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

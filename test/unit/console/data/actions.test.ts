import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { makeApp } from '#marathon/test/unit/model/make';
import { actOnNode, appOperations, podOperations, replaceApp } from '../../../../src/console/data/actions.ts';
import { toAppDefinition } from '../../../../src/features/definitions/responses.ts';

const abort = () => Promise.reject(new TypeError('Failed to fetch'));

let restarts: number;
let isReadable: boolean;
let nodeState: string;

/** Lets each handler respond to one change, in order. @returns the addresses of the changes that were sent */
function serveChanges(...handlers: (() => Response | Promise<Response>)[]): string[] {
  const sent: string[] = [];
  vi.stubGlobal('fetch', async (path: string, { method }: RequestInit) => {
    if (method !== 'GET') return (handlers[sent.push(path) - 1] ?? abort)();
    if (!isReadable) return abort();
    if (path.endsWith('cluster')) return Response.json({ nodes: [{ name: 'node-2', state: nodeState }] });
    if (path.endsWith('deployments')) return Response.json([]);
    return Response.json({ app: { id: '/web', cmd: 'serve', version: new Date(restarts).toISOString() } });
  });
  return sent;
}

function acceptRestart(): Response {
  restarts++;
  return Response.json({});
}

/** @returns `done`, or the message of the error */
async function runToEnd(action: Promise<unknown>): Promise<string> {
  const outcome = action.then(
    () => 'done',
    (error: Error) => error.message,
  );
  await vi.advanceTimersByTimeAsync(60_000);
  return outcome;
}

const restart = () => runToEnd(appOperations('/web').restart(false));

beforeEach(() => {
  [restarts, isReadable, nodeState] = [0, true, 'running'];
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('repeats a restart that never arrived', async () => {
  serveChanges(abort, acceptRestart);
  expect(await restart()).toBe('done');
  expect(restarts).toBe(1);
});

it('doesn’t repeat a restart that Marathon stores seconds after the abort', async () => {
  serveChanges(() => {
    setTimeout(acceptRestart, 8000);
    return abort();
  }, acceptRestart);
  expect(await restart()).toBe('done');
  expect(restarts).toBe(1);
});

it('doesn’t force a repeated restart that the late first one has locked out', async () => {
  const sent = serveChanges(abort, () => {
    acceptRestart();
    return Response.json({ message: 'Locked', deployments: [{ id: 'first' }] }, { status: 409 });
  });
  expect(await restart()).toBe('done');
  expect(sent.filter((path) => path.includes('force=true'))).toEqual([]);
});

it('sends a later change only after an aborted one has been repeated', async () => {
  const sent = serveChanges(abort, acceptRestart, () => Response.json({}));
  const { restart, remove } = appOperations('/web');
  expect(await runToEnd(Promise.all([restart(false), remove(false)]))).toBe('done');
  expect(sent.map((path) => path.includes('/restart'))).toEqual([true, true, false]);
});

it("refuses a pod's restart that would undo its pending suspension", async () => {
  const sent = serveChanges(() => new Promise((resolve) => setTimeout(resolve, 3000, Response.json({}))));
  const pod = podOperations({ id: '/pod', containers: [], scaling: { kind: 'fixed', instances: 1 } } as never);
  const suspension = pod.scale(0, false);
  expect(await runToEnd(pod.restart(false))).toMatch(/another change of \/pod is still under way/);
  await suspension;
  expect(sent).toHaveLength(1);
});

it('sends a change although the read of its app gets no response', async () => {
  vi.stubGlobal('fetch', async (path: string, { method }: RequestInit) => {
    if (path.endsWith('deployments')) return Response.json([]);
    return method === 'GET' ? new Promise(() => {}) : acceptRestart();
  });
  expect(await restart()).toBe('done');
  expect(restarts).toBe(1);
});

it('reports why a repeated restart was rejected', async () => {
  serveChanges(abort, () => Response.json({ message: 'Not authorized' }, { status: 403 }));
  expect(await restart()).toBe('Not authorized');
});

it('doesn’t repeat a restart that a proxy may have passed on', async () => {
  serveChanges(() => new Response('Timed out', { status: 503 }), acceptRestart);
  expect(await restart()).toBe('It is unknown whether the restart of /web took effect. Timed out');
  expect(restarts).toBe(0);
});

it('doesn’t repeat a restart while the app can’t be read', async () => {
  const sent = serveChanges(() => {
    isReadable = false;
    return abort();
  });
  expect(await restart()).toContain('It is unknown whether the restart of /web took effect');
  expect(sent).toHaveLength(1);
});

it('finds an action on a node in the node’s state', async () => {
  const sent = serveChanges(() => {
    nodeState = 'paused';
    return abort();
  });
  expect(await runToEnd(actOnNode('node-2', 'pause'))).toBe('done');
  expect(sent).toHaveLength(1);
});

describe('during a failed upgrade', () => {
  const stored = makeApp('/web');

  /** @returns the changes that were sent */
  function serveUpgrade(affectedApps: string[]): string[] {
    const sent: string[] = [];
    const tasks = [
      { id: 'old', state: 'TASK_RUNNING', version: '1' },
      { id: 'new', state: 'TASK_FAILED' },
    ];
    const app = { ...stored, version: '2', versionInfo: { lastConfigChangeAt: '2' }, tasks };
    const responses: Record<string, object> = {
      cluster: { isStrict: true },
      info: { version: '1.11.24' },
      deployments: [
        { id: 'failed', affectedApps, currentActions: [{ action: 'RestartApplication', app: '/web' }], steps: [] },
      ],
      queue: { queue: [] },
    };
    vi.stubGlobal('fetch', async (path: string, { method, body = '' }: RequestInit) => {
      if (method === 'GET') return Response.json(responses[path.split('/').at(-1)!] ?? { app });
      sent.push(`${path.split('/v2/')[1]} ${body}`.trim());
      if (path.includes('wipe')) tasks.pop();
      return Response.json({ version: '3' });
    });
    return sent;
  }
  const wipe = 'tasks/delete?wipe=true {"ids":["new"]}';

  it('wipes the failed tasks, and forces the first request', async () => {
    const sent = serveUpgrade(['/web']);
    expect(await restart()).toBe('done');
    expect(sent).toEqual([wipe, 'apps/web/restart?force=true']);
  });

  it('wipes nothing for an unchanged definition', async () => {
    vi.useRealTimers();
    const sent = serveUpgrade(['/web']);
    await replaceApp('/web', JSON.stringify(toAppDefinition(stored)), false);
    expect(sent).toEqual([expect.stringContaining('force=false')]);
  });

  it('sends nothing if the deployment locks other apps too', async () => {
    const sent = serveUpgrade(['/web', '/db']);
    await expect(appOperations('/web').restart(false)).rejects.toMatchObject({ status: 409, lockedBy: ['failed'] });
    expect(sent).toEqual([]);
  });
});

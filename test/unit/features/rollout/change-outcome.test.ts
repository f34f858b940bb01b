import { describe, expect, it } from 'vitest';
import { decideChangeOutcome } from '../../../../src/features/rollout/change-outcome.ts';
import type { ChangeState } from '../../../../src/features/rollout/change-types.ts';

const [oldVersion, newVersion] = ['2026-01-01T09:00:00.000Z', '2026-01-01T10:00:00.000Z'];

const createState = (...deployed: { id: string; version: string }[]) =>
  ({ apps: new Map(deployed.map((each) => [each.id, each])), deployments: [] }) as unknown as ChangeState;

describe('the change of a group whose response was lost', () => {
  const change = { kind: 'putGroup' as const, group: { id: '/shop', apps: [{ id: 'web', cmd: './new' }] } };
  const oldWeb = { id: '/shop/web', cmd: './old', version: oldVersion };
  const newWeb = { id: '/shop/web', cmd: './new', version: newVersion };

  it("has succeeded although a pod that the group doesn't list is still there", () => {
    const pod = { id: '/shop/pod', containers: [], version: oldVersion };
    expect(decideChangeOutcome(change, createState(oldWeb, pod), createState(newWeb, pod))).toEqual({
      kind: 'finished',
      end: { state: 'success', apps: ['/shop/web'] },
      version: newVersion,
    });
  });

  it("is missing while an app that the group doesn't list is still there", () => {
    const worker = { id: '/shop/worker', cmd: './work', version: oldVersion };
    const outcome = decideChangeOutcome(change, createState(oldWeb, worker), createState(newWeb, worker));
    expect(outcome).toEqual({ kind: 'missing' });
  });
});

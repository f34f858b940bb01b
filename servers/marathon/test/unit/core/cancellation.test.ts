import { expect, test } from 'vitest';
import { okResult } from '#protocols/marathon/definition/problem';
import type { AppDefinition } from '#protocols/marathon/types';
import { runToCompletion } from '#support/async/time-slices';
import { diagnoseVersionFailure } from '../../../src/activity/failure.ts';
import { submitChange } from '../../../src/core/changes.ts';
import { watchReadiness } from '../../../src/core/readiness.ts';
import { putApps } from '../../../src/model/group.ts';
import { emptyState, loadState } from '../../../src/store/state.ts';
import { createDocuments, elect, lead } from '../leading.ts';
import { accepted, at, makeApp, makeInstance, makeRoot, seeded, t0 } from '../model/make.ts';

const versionAt = (time: string, fields: Partial<AppDefinition>) =>
  makeApp('/app', { ...fields, version: time, versionInfo: { lastScalingAt: time, lastConfigChangeAt: time } });

const readinessCheck: AppDefinition['readinessChecks'][number] = {
  name: 'ready',
  protocol: 'HTTP',
  path: '/',
  portName: 'default',
  intervalSeconds: 1,
  timeoutSeconds: 1,
  httpStatusCodesForReady: [200],
  preserveLastResponse: false,
};
const restored = versionAt(at(-30), { cmd: 'restored', readinessChecks: [readinessCheck] });
const failed = versionAt(at(-20), { cmd: 'failed' });

/** Leads a cluster that has the restored definition, and one running instance of each given one. */
function leadWithInstancesOf(...specs: AppDefinition[]) {
  const instances = specs.map(({ cmd, version }) =>
    makeInstance({
      appVersion: version,
      activeSince: at(-10),
      placement: { agentId: 'S1', host: `${cmd}.test`, attributes: [] },
      task: { id: `${cmd}-task`, hostPorts: [1000], stagedAt: at(-10), ipAddresses: [] },
    }),
  );
  return lead({ root: makeRoot(restored), definitions: specs, instances });
}

test("checks the readiness of the restored version's tasks only", () => {
  const { act, probes } = leadWithInstancesOf(restored, failed);
  act((marathon) => watchReadiness(marathon, restored));
  expect(probes.map(({ url }) => new URL(url).hostname)).toEqual(['restored.test']);
});

test('counts a running task for a restored version that was scaled, only if it has that definition', () => {
  const scaled = { ...restored, version: at(-5) };
  const crash = { type: 'crash', version: restored.version, message: 'crashed', count: 1, upMs: 0 } as never;
  expect(diagnoseVersionFailure(leadWithInstancesOf(failed).marathon, scaled, [crash])).toBe('crashed');
  expect(diagnoseVersionFailure(leadWithInstancesOf(restored).marathon, scaled, [crash])).toBeUndefined();
});

test('continues the cancellation if the last leader died before it removed the cancelled deployment', async () => {
  const { reader, open } = createDocuments();
  const { writer, pending, storeNext } = open();
  const common = { reader, time: () => 0, random: seeded(1) };
  const { marathon } = elect({ ...common, writer, loaded: emptyState(t0) });
  const deploy = (cmd: string, isCancellation = false) => {
    const app = makeApp('/app', { cmd, role: marathon.options.mesosRole });
    const change = { id: app.id, force: true, isCancellation };
    return accepted(
      runToCompletion(submitChange(marathon, { ...change, apply: (root, now) => okResult(putApps(root, [app], now)) })),
    );
  };
  deploy('v1');
  const cancelled = deploy('bad');
  while (storeNext());
  const cancellation = deploy('v1', true);
  pending.delete(`deployments/${cancelled.id}`);
  while (storeNext());
  const next = elect({ ...common, writer: open().writer, loaded: await loadState(reader, t0, () => {}) });
  expect([...next.marathon.deployments.keys()]).toEqual([cancellation.id]);
});

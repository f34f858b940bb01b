import { expect, it, vi } from 'vitest';
import { forgetRecoveredVersions } from '../../../../src/features/versions/seen-failures.ts';
import { buildDestination } from '../../../support/builders.ts';
import { createScriptedMarathon, idlePod } from '../scripted-marathon.ts';

it.each([
  ['works by now', 'STABLE', '2', [['2', '/pod']]],
  ['is still unhealthy', 'DEGRADED', '2', []],
  ['only has an instance of the earlier version', 'STABLE', '1', []],
])('knows whether to forget the failure of a pod that %s', async (_, status, version, expected) => {
  const pod = { ...idlePod('/pod'), status, instances: [{ specReference: `/v2/pods/pod::versions/${version}` }] };
  const failedVersions = { list: () => [{ app: '/pod', version: '2', failure: 'slow' }], forget: vi.fn() };
  const { client: marathon } = createScriptedMarathon({ pods: [pod] });
  await forgetRecoveredVersions(buildDestination({ marathon, failedVersions }), ['/pod']);
  expect(failedVersions.forget.mock.calls).toEqual(expected);
});

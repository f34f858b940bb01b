import { expect, it } from 'vitest';
import { fetchMarathonState } from '../../../../src/features/diagnosis/fetch.ts';
import { inspectApps } from '../../../../src/features/diagnosis/inspect.ts';
import { formatReason } from '../../../../src/features/diagnosis/text.ts';
import { createDeploymentError } from '../../../../src/features/rollout/deployment-error.ts';
import { createApp, createSeenEvidence, createTask, oldTask } from '../failing-apps.ts';

async function diagnoseUpgrade({
  fields = {},
  info = {},
  oldProtocol = 'HTTP',
  action = 'RestartApplication',
  declined = 0,
}) {
  const upgradeStrategy = { minimumHealthCapacity: 0, maximumOverCapacity: 0 };
  const app = createApp({ tasks: [oldTask], tasksHealthy: 1, upgradeStrategy, ...fields });
  const rejectSummaryLastOffers = [{ reason: 'InsufficientMemory', declined, processed: 1 }];
  const marathon = {
    appsWithTasks: async () => [app],
    pods: async () => [],
    queue: async () =>
      declined ? [{ app, processedOffersSummary: { rejectSummaryLastOffers, unusedOffersCount: 1 } }] : [],
    deployments: async () => [
      { version: '2020-01-01T00:00:00Z', affectedApps: ['/web'], currentActions: [{ action, app: '/web' }] },
    ],
    info: async () => ({ buildref: 'abc', version: '1.11.24', ...info }),
    version: async () => ({ healthChecks: [{ protocol: oldProtocol }] }),
  };
  return inspectApps(await fetchMarathonState(marathon as never), createSeenEvidence({}), { inspectsTasks: true });
}

it('names the cause and the way out, instead of a longer timeout', async () => {
  const lastCheck = { diagnoses: await diagnoseUpgrade({}) };
  const state = { result: {}, affected: ['/web'], progress: {}, options: {}, hasResponded: true, lastCheck };
  const { message, hint } = createDeploymentError('DEPLOYMENT_TIMEOUT', state as never);
  expect(message).toMatch(/has stalled: .*Mesos runs none.*scale \/web 0 --force.*scale \/web 1.*MESOS_HTTP/);
  expect(hint).toBe("Waiting longer won't help. The old tasks keep running.");
});

it('judges by the checks of the old task', async () => {
  const diagnoses = await diagnoseUpgrade({ fields: { healthChecks: [{ protocol: 'MESOS_HTTP' }] } });
  expect(diagnoses.map(formatReason)).toEqual([expect.stringMatching(/has stalled: .* keeps its data$/)]);
});

it('names the check if an extra task is allowed, but only fits once an old one has stopped', async () => {
  const fields = { upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 1 } };
  const diagnoses = await diagnoseUpgrade({ fields, declined: 1 });
  expect(diagnoses.map(formatReason).join()).toMatch(/old tasks hold their resources.*Fix: Run .*MESOS_HTTP/s);
});

it.each([
  ['the embedded Marathon', { info: { buildref: 'embedded' } }],
  ['an older Marathon', { info: { version: '1.8.222' } }],
  ['an old task that Mesos checks', { oldProtocol: 'MESOS_HTTP' }],
  ['a scaling', { action: 'ScaleApplication' }],
  [
    'an upgrade with a new task',
    { fields: { tasks: [oldTask, createTask({ healthCheckResults: [{ alive: true }] })] } },
  ],
])("doesn't accuse %s", async (_, scene) => {
  expect(await diagnoseUpgrade(scene)).toEqual([]);
});

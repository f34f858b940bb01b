import { expect, it } from 'vitest';
import type { ClusterDestination } from '../../../src/operations/destination.ts';
import { withInterception } from '../../../src/operations/intercept/intercept.ts';
import { noProgress } from '../../../src/support/logging/progress.ts';

it.each(['marathon', 'mesos-agent'])('refuses to intercept with the upstream %s', async (component) => {
  const plan = { nodes: [{ units: [{ services: [{ component, engine: 'mesos' }] }] }] };
  const context = { env: {}, cwd: '/', progress: noProgress, signal: new AbortController().signal };
  const destination = { cluster: { plan } } as unknown as ClusterDestination;
  await expect(withInterception(context, destination, '/api', async () => {})).rejects.toMatchObject({
    code: 'INTERCEPT_NOT_POSSIBLE',
    message: `Apps can't be intercepted with the upstream ${component}`,
  });
});

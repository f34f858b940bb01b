import { runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import { assertAgentsResolveSecrets } from '../secrets/upstream.ts';
import type { Job } from './job.ts';

/**
 * Makes a job name its secrets in the way that the cluster's agents understand.
 * @throws DevclusterError missing / NO_SECRETS_THERE
 */
export function adaptJobSecrets<Kind extends Job>(plan: ClusterPlan | undefined, job: Kind): Kind {
  if (!plan || !runsUpstream(plan, 'mesos-agent')) return job;
  const { app, image, env } = job;
  // The job of a suspended app gets the app's secrets too.
  if (env.some(({ secret }) => secret) || usedSecrets({ ...app, instances: 1 }).length > 0)
    assertAgentsResolveSecrets(plan, {
      where: app ? `A job of ${app.id}` : '--env',
      isDocker: image !== undefined || app?.container?.type === 'DOCKER',
    });
  return { ...job, labelsSecrets: true };
}

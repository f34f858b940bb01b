import { okResult, problems } from '#protocols/marathon/definition/problem';
import type { HttpRequest, HttpResult, Route } from '#support/http/server';
import { cancelDeployments, listDeploymentInfos } from '../core/deployments.ts';
import { revertPlan } from '../model/deployment-plan.ts';
import {
  type ApiContext,
  bindRoutes,
  deployChange,
  deploymentResponse,
  notFound,
  readBooleanParameter,
  readPurpose,
} from './context.ts';

/** `/v2/deployments`. Source: api/v2/DeploymentsResource.scala. */
export function deploymentRoutes(context: ApiContext): Route[] {
  return bindRoutes(context, [
    ['GET', /^\/v2\/deployments\/?$/, listDeployments],
    ['DELETE', /^\/v2\/deployments\/(?<id>[^/]+)\/?$/, cancelDeployment],
  ]);
}

function listDeployments(context: ApiContext): HttpResult {
  return { status: 200, body: listDeploymentInfos(context.scheduler().marathon) };
}

async function cancelDeployment(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const scheduler = context.scheduler();
  const id = request.params.id ?? '';
  const force = readBooleanParameter(request, 'force', false);
  // Rewriting a definition that still waits to be stored would move it behind the tree that refers to it.
  if (!force) await scheduler.store.flushed();
  const deployment = scheduler.marathon.deployments.get(id);
  if (!deployment) throw notFound(problems.unknownDeployment(id));
  // With `force`, the deployment only stops. Otherwise a new deployment undoes its changes.
  if (force) {
    scheduler.applyInput((marathon) => cancelDeployments(marathon, [deployment], 'cancelled by request'));
    await scheduler.store.flushed();
    return { status: 202, body: '' };
  }
  const rollbackPlan = await deployChange(scheduler, {
    id: '/',
    force: true,
    isCancellation: true,
    isRollback: true,
    ...readPurpose(request),
    apply: (root, now) => okResult(revertPlan(deployment.plan, root, now)),
  });
  return deploymentResponse(rollbackPlan);
}

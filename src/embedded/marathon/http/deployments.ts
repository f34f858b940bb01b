import { good, problems } from '../../../protocols/marathon/definition/problem.ts';
import type { HttpAnswer, HttpRequest, Route } from '../../../support/http-server.ts';
import { cancelDeployments, deploymentInfos } from '../core/deployments.ts';
import { revertedTree } from '../model/deployment-plan.ts';
import { type ApiContext, deploy, deploymentAnswer, flag, notFound, readPurpose, routes } from './context.ts';

/** `/v2/deployments`. Source: api/v2/DeploymentsResource.scala. */
export function deploymentRoutes(context: ApiContext): Route[] {
  return routes(context, [
    ['GET', /^\/v2\/deployments\/?$/, list],
    ['DELETE', /^\/v2\/deployments\/(?<id>[^/]+)\/?$/, cancel],
  ]);
}

function list(context: ApiContext): HttpAnswer {
  return { status: 200, body: deploymentInfos(context.scheduler().marathon) };
}

async function cancel(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const scheduler = context.scheduler();
  const id = request.params.id ?? '';
  const deployment = scheduler.marathon.deployments.get(id);
  if (!deployment) throw notFound(problems.unknownDeployment(id));
  if (flag(request, 'force', false)) {
    scheduler.act((marathon) => cancelDeployments(marathon, [deployment], 'cancelled by request'));
    await scheduler.store.flushed();
    return { status: 202, body: '' };
  }
  const reverting = await deploy(scheduler, {
    id: '/',
    force: true,
    isRollback: true,
    ...readPurpose(request),
    apply: (root, now) => good(revertedTree(deployment.plan, root, now)),
  });
  return deploymentAnswer(reverting);
}

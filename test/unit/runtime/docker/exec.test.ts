import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { createDockerRuntime } from '../../../../src/runtime/docker/index.ts';
import type { TaskSandbox } from '../../../../src/runtime/types.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

/** Returns the variables that `exec` sends to an engine, which then reports that the container has stopped. */
async function captureVariables(task?: TaskSandbox): Promise<string[] | undefined> {
  let variables: string[] | undefined;
  const server = createServer(async (request, response) => {
    response.setHeader('content-type', 'application/json');
    if (!request.url?.includes('/exec')) return void response.end('[{"Id":"task"}]');
    variables = ((await json(request)) as { Env: string[] }).Env;
    response.writeHead(409).end('{"message":"not running"}');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const config = applyDefaults({}, 'test');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'embedded' });
  const env = { DOCKER_HOST: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const running = createDockerRuntime({ env }).exec(plan, plan.nodes[0]!, ['true'], task);
  await expect(running).rejects.toMatchObject({ code: 'NODE_NOT_RUNNING' });
  return variables;
}

it("hides a node's settings from a command without passing a bare name", async () => {
  const variables = await captureVariables();
  expect(variables).toContain('DEVCLUSTER_UNIT=');
  expect(variables?.filter((entry) => !/^[^=]+=/.test(entry))).toEqual([]);
});

it("adds no variable in a task's own container", async () => {
  expect(await captureVariables({ id: 'web.1', sandbox: '/sandbox' })).toEqual([]);
});

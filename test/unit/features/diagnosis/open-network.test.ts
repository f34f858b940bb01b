import { expect, it } from 'vitest';
import { findOpenNetwork } from '../../../../src/features/diagnosis/internal/rules/launch.ts';

const refusal = "the Docker network 'backend' has its own way out, which an isolated cluster forbids";

const findRemedy = (end: string, lines: string[] = []) =>
  findOpenNetwork({ cause: { kind: 'ended', end, lines } } as never)?.remedy;

it('advises an internal network, whichever agent has refused the task', () => {
  const advice = /^Add backend to `network.dockerNetworks`.*`docker network rm backend`/;
  expect(findRemedy(`Failed to run docker container: ${refusal}`)).toMatch(advice);
  expect(findRemedy('exited with 125', [`devcluster: ${refusal}`])).toMatch(advice);
});

it("advises a patch for another container's network", () => {
  const end =
    "the network 'container:vpn' isn't that of a node or a task of this cluster, which an isolated cluster forbids";
  expect(findRemedy(end)).toMatch(/^Give the app another network/);
});

it("ignores a task's own words about a network", () => {
  expect(findRemedy('exited with 1', ["the network 'backend' is down"])).toBeUndefined();
});

import { expect, it } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { proposeName } from '../../../../src/features/diagnosis/intended-name.ts';
import { runPreflight } from '../../../../src/features/preflight/internal/checks.ts';
import { listPrerequisites } from '../../../../src/features/preflight/prerequisites.ts';
import { parseDefinitions } from '../../../../src/features/preflight/workloads.ts';
import { createApp, endedWith, formatDiagnosisOf, write } from '../failing-apps.ts';
import { app } from '../preflight/check.ts';

const explanation = "api.shop.localhost is a browser's name for an app of the cluster 'shop'";

it.each([
  ['docker', { API_URL: 'http://api.shop.localhost:8187/' }, 1],
  ['process', { API_URL: 'http://api.shop.localhost:8187/' }, 0],
  ['docker', { NEXT_PUBLIC_API: 'http://api.shop.localhost:8187/' }, 0],
  ['docker', { BASE_URL: 'http://web.test.localhost:8187/' }, 0],
])("the preflight check only warns of another cluster's URL that a container calls: %s, %j", (runtime, env, count) => {
  const { workloads } = parseDefinitions([toDefinitions('web.json', app({ env }) as never)]);
  const cluster = { config: applyDefaults({}, 'test'), plan: { runtime, nodes: [] } as never };
  const findings = runPreflight({ workloads, peers: [], cluster, missing: listPrerequisites([]) });
  const problems = findings.filter(({ kind }) => kind === 'address').map(({ problem }) => problem);
  expect(problems).toEqual(Array(count).fill(expect.stringContaining(explanation)));
});

it.each([
  [[], 'Deploy that app to this cluster'],
  [[createApp({ id: '/api' })], 'use the name api.marathon.mesos'],
])("a failed look-up of an app's URL gets no advice to add an alias", (peers, advice) => {
  const remedy = proposeName('api.shop.localhost', { peers: peers as never, projectApps: [], domain: 'mesos' }, '/web');
  expect(remedy).toMatch(new RegExp(`^${explanation}.*${advice}`));
});

it("explains the URL if the program has resolved it to the container's loopback address", async () => {
  const output = write('curl: (7) Failed to connect to api.shop.localhost port 8187: Connection refused');
  expect(await formatDiagnosisOf(createApp(endedWith('Container exited with status 7')), output)).toContain(
    explanation,
  );
});

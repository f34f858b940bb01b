import { expect, it } from 'vitest';
import type { MarathonClient } from '../../../../src/clients/marathon.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { planChanges } from '../../../../src/features/versions/plan-changes.ts';

const container = (name: string) => ({ name, resources: { cpus: 1, mem: 32 }, image: { kind: 'DOCKER', id: name } });
const pod = { id: '/web', containers: [container('app'), container('proxy')] };

it.each([
  ['first second', 'none'],
  ['first older', 'update'],
  // Release 0.4.0 only labelled the first image.
  ['first', 'none'],
])("compares each built image of a pod whose label is '%s'", async (label, change) => {
  const spec = { ...pod, labels: { 'devcluster.image': label } };
  const marathon = { apps: async () => [], pods: async () => [{ spec }] } as unknown as MarathonClient;
  const built = new Map(
    Object.entries({ app: { content: 'first', id: 'sha256:a' }, proxy: { content: 'second', id: 'sha256:b' } }),
  );
  const { changes } = await planChanges(marathon, toDefinitions('pod.json', pod), undefined, built);
  expect(changes).toMatchObject([{ change }]);
});

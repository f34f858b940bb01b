import { expect, it } from 'vitest';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { planAgainst } from '../planner/plan-against.ts';

const container = (name: string) => ({ name, resources: { cpus: 1, mem: 32 }, image: { kind: 'DOCKER', id: name } });
const pod = { id: '/web', containers: [container('app'), container('proxy')] };

it.each([
  ['first second', 'none'],
  ['first older', 'update'],
  // The label doesn't prove that the second container runs this image.
  ['first', 'update'],
])("compares each built image of a pod whose label is '%s'", (label, change) => {
  const spec = { ...pod, labels: { 'devcluster.image': label } };
  const built = new Map(
    Object.entries({ app: { content: 'first', id: 'sha256:a' }, proxy: { content: 'second', id: 'sha256:b' } }),
  );
  const { plans } = planAgainst([spec], toDefinitions('pod.json', pod), { images: built });
  expect(plans).toMatchObject([{ change }]);
});

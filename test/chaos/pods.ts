import * as fc from 'fast-check';
import { idle, isUp, isWhole, type Known, most, type Step, small, step, write, writing } from './known.ts';
import { noteRemoved } from './trash.ts';
import type { User } from './user.ts';

/** A pod of two containers, and a pod that keeps data on every node. */

const id = '/pods/pod';
const exists = (known: Known) => isUp(known) && known.runs.has(id);

export async function deployPod(known: Known, user: User, instances: number): Promise<void> {
  const version = ++known.changes;
  const container = { resources: small, exec: { command: { shell: idle } } };
  const pod = {
    id,
    containers: [
      { ...container, name: 'first' },
      { ...container, name: 'second' },
    ],
    environment: { VERSION: `${version}` },
    scaling: { kind: 'fixed', instances },
  };
  await user.does('deploy', await write(user, `pod-${version}.json`, pod));
  known.runs.set(id, { version, instances, isPod: true });
}

export const deployingPod: fc.Arbitrary<Step> = fc
  .integer({ min: 1, max: most })
  .map((instances) => step(`deploy a pod × ${instances}`, isUp, (known, user) => deployPod(known, user, instances)));

export const scalingPod: fc.Arbitrary<Step> = fc.integer({ min: 0, max: most }).map((instances) =>
  step(`scale the pod ${instances}`, exists, async (known, user) => {
    await user.does('scale', id, `${instances}`);
    known.runs.get(id)!.instances = instances;
  }),
);

export const removingPod: fc.Arbitrary<Step> = fc.constant(
  step('remove the pod', exists, async (known, user) => {
    await user.does('remove', id, '--yes');
    known.runs.delete(id);
  }),
);

const dataPodId = '/pod-data/pod';

export async function deployDataPod(known: Known, user: User): Promise<void> {
  const version = ++known.changes;
  const instances = 3;
  const volumeMounts = [{ name: 'data', mountPath: 'data' }];
  const pod = {
    id: dataPodId,
    role: 'pod-data',
    containers: [{ name: 'first', resources: small, exec: { command: { shell: writing } }, volumeMounts }],
    volumes: [{ name: 'data', persistent: { size: 10 } }],
    environment: { VERSION: `${version}` },
    scaling: { kind: 'fixed', instances },
    scheduling: { placement: { constraints: [{ fieldName: 'hostname', operator: 'UNIQUE' }] } },
  };
  await user.does('deploy', await write(user, `data-pod-${version}.json`, pod));
  const firstRow = known.runs.get(dataPodId)?.firstRow ?? version;
  known.runs.set(dataPodId, { version, instances, isPod: true, firstRow });
}

export const deployingDataPod: Step = step('deploy a pod with volumes', isWhole, deployDataPod);

export const removingDataPod: Step = step(
  'remove the pod with volumes',
  (known) => isWhole(known) && known.runs.has(dataPodId),
  async (known, user) => {
    await user.does('remove', dataPodId, '--yes');
    await noteRemoved(known, user, dataPodId);
  },
);

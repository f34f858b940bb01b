import { expect, it } from 'vitest';
import { withGracePeriods } from '../../../../src/features/volumes/graceful-stop.ts';
import { createRecordingContext } from '../recorded-progress.ts';

it.each([
  ['mesos', 1, [expect.stringMatching(/^\/db uses the volumes of 1 of its 2 instances.* scale \/db 2`/)]],
  ['mesos', 2, []],
  ['mesos', 0, []],
  ['embedded', 1, []],
])(
  'a stop on the engine %s of %i instances with two volumes warns only if they may be swapped',
  async (engine, instances, expected) => {
    const { context, warnings } = await createRecordingContext();
    const plan = { nodes: [{ units: [{ services: [{ component: 'marathon', engine }] }] }] };
    const holders = ['a', 'b'].map((id) => ({ node: 'node-1', volumes: [{ id }] }));
    const run = { context, destination: { cluster: { plan } } as never, options: { keepsGracePeriods: true } };
    await withGracePeriods(run, [{ id: '/db', definition: { id: '/db', instances }, holders }], async () => {});
    expect(warnings).toEqual(expected);
  },
);

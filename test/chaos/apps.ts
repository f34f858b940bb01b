import * as fc from 'fast-check';
import { idle, isUp, isWhole, type Known, most, type Step, small, step, volume, write, writing } from './known.ts';
import { noteRemoved } from './trash.ts';
import type { User } from './user.ts';

/** Single apps. */

export const kinds = ['plain', 'checked', 'apart', 'data'] as const;
type Kind = (typeof kinds)[number];

const details: Record<Kind, object> = {
  plain: {},
  checked: { healthChecks: [{ protocol: 'COMMAND', command: { value: 'true' }, intervalSeconds: 1 }] },
  apart: { constraints: [['hostname', 'UNIQUE']] },
  data: { role: 'data', cmd: writing, container: volume },
};

/** Each in a group of its own, since data needs one with its role. */
const idOf = (kind: Kind) => `/${kind}/app`;
const countOf = (kind: Kind, instances: number) => (kind === 'data' ? Math.min(instances, 1) : instances);

const canChange = (kind: Kind) => (kind === 'data' ? isWhole : isUp);
const has = (kind: Kind) => (known: Known) => canChange(kind)(known) && known.runs.has(idOf(kind));

/** Writes the next version of an app. @returns its file, and what runs once that is deployed */
export async function definitionOf(known: Known, user: User, kind: Kind, instances: number) {
  const version = ++known.changes;
  const id = idOf(kind);
  const app = { ...small, id, cmd: idle, instances: countOf(kind, instances), env: { VERSION: `${version}` } };
  const file = await write(user, `${kind}-${version}.json`, { ...app, ...details[kind] });
  const firstRow = known.runs.get(id)?.firstRow ?? version;
  return { file, id, run: { version, instances: app.instances, ...(kind === 'data' && { firstRow }) } };
}

export async function deploy(known: Known, user: User, kind: Kind, instances: number): Promise<void> {
  const { file, id, run } = await definitionOf(known, user, kind, instances);
  await user.does('deploy', file);
  known.runs.set(id, run);
}

const kind = fc.constantFrom(...kinds);

export const deploying: fc.Arbitrary<Step> = fc
  .record({ kind, instances: fc.integer({ min: 1, max: most }) })
  .map(({ kind, instances }) =>
    step(`deploy ${kind} × ${countOf(kind, instances)}`, canChange(kind), (known, user) =>
      deploy(known, user, kind, instances),
    ),
  );

export const scaling: fc.Arbitrary<Step> = fc
  .record({ kind, instances: fc.integer({ min: 0, max: most }) })
  .map(({ kind, instances }) =>
    step(`scale ${kind} ${countOf(kind, instances)}`, has(kind), async (known, user) => {
      await user.does('scale', idOf(kind), `${countOf(kind, instances)}`);
      known.runs.get(idOf(kind))!.instances = countOf(kind, instances);
    }),
  );

export const restarting: fc.Arbitrary<Step> = kind.map((kind) =>
  step(`restart-app ${kind}`, has(kind), async (_known, user) => {
    await user.does('restart-app', idOf(kind));
  }),
);

export const removing: fc.Arbitrary<Step> = kind.map((kind) =>
  step(`remove ${kind}`, has(kind), async (known, user) => {
    await user.does('remove', idOf(kind), '--yes');
    await noteRemoved(known, user, idOf(kind));
  }),
);

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { appHistory, findNamedVersion, type VersionReader } from '../../../../src/features/versions/history.ts';
import { readAliases, recordAliases, recordCopy } from '../../../../src/features/versions/stored-aliases.ts';
import { planAgainst } from '../planner/plan-against.ts';
import { createRecordingContext } from '../recorded-progress.ts';

/** An app in a Marathon that only stores versions. */
async function createApp() {
  const versions: { id: string; version: string; instances?: number }[] = [];
  const store = (app: object) => versions.unshift({ ...app, id: '/web', version: `v${versions.length}` });
  const marathon = {
    pods: async () => [],
    app: async () => versions[0],
    versions: async () => versions.map(({ version }) => version),
    version: async (_: string, version: string) => versions.find((each) => each.version === version),
    activity: async () => undefined,
  } as unknown as VersionReader;
  const { context: recording } = await createRecordingContext();
  const context = { ...recording, env: { XDG_STATE_HOME: recording.cwd } };
  mkdirSync(join(context.cwd, 'devcluster/own'), { recursive: true });
  const destination = { marathon, cluster: { plan: { name: 'own' } } } as never;
  const listAliases = async () => (await readAliases(context, destination))['/web'];
  const copy = async (origin: { instances?: number }, instances = origin.instances) => {
    await recordCopy(context, destination, { current: versions[0], origin, instances } as never);
    store({ ...origin, instances });
  };
  return {
    store,
    scale: (instances: number) => copy(versions[0]!, instances),
    async deploy(commit: string, instances: number) {
      const labels = { 'devcluster.commit': commit, 'devcluster.time': `time of ${commit}` };
      const file = { source: 'web.json', apps: [{ id: '/web', cmd: 'serve', instances, labels }], groups: [] };
      const [{ change, definition, keptCode }] = planAgainst(versions.slice(0, 1), file).plans;
      await recordAliases(context, destination, keptCode ? [keptCode] : []);
      if (change !== 'none') store(definition!);
    },
    async rollBack(commit: string) {
      const { restored } = await findNamedVersion(marathon, '/web', commit, await listAliases());
      await copy(restored);
      return versions[0]!.instances;
    },
    listCommits: async (limit = 10) =>
      (await appHistory(marathon, '/web', limit, await listAliases())).map(({ commit }) => commit),
  };
}

it('lists a commit that only scales, and rolls back and forth between it and the one before', async () => {
  const app = await createApp();
  await app.deploy('aaaa', 1);
  await app.deploy('bbbb', 3);
  expect([await app.rollBack('aaaa'), await app.rollBack('bbbb'), await app.rollBack('aaaa')]).toEqual([1, 3, 1]);
  expect(await app.listCommits()).toEqual(['aaaa', 'bbbb', 'aaaa', 'bbbb', 'aaaa']);
  expect(await app.listCommits(1)).toEqual(['aaaa']);
});

it('keeps that commit for a version that `scale` makes', async () => {
  const app = await createApp();
  await app.deploy('aaaa', 1);
  await app.deploy('bbbb', 3);
  await app.scale(1);
  expect(await app.listCommits()).toEqual(['bbbb', 'bbbb', 'aaaa']);
});

it('tells the commits that changed nothing before a scaling from those after it', async () => {
  const app = await createApp();
  await app.deploy('aaaa', 1);
  await app.deploy('bbbb', 1);
  await app.deploy('bbbb-dirty.1', 3);
  await app.deploy('cccc', 3);
  expect([await app.rollBack('bbbb'), await app.rollBack('cccc')]).toEqual([1, 3]);
});

it('gives an app without labels the commit only until its definition changes', async () => {
  const app = await createApp();
  app.store({ cmd: 'serve', instances: 1, labels: {} });
  await app.deploy('bbbb', 3);
  app.store({ cmd: 'serve --fast', instances: 3, labels: {} });
  expect(await app.listCommits()).toEqual([undefined, 'bbbb', undefined]);
});

it('gives a commit of what was scaled by hand to that version', async () => {
  const app = await createApp();
  await app.deploy('aaaa', 1);
  await app.deploy('bbbb', 2);
  await app.scale(3);
  await app.deploy('cccc', 3);
  expect([await app.rollBack('aaaa'), await app.rollBack('cccc')]).toEqual([1, 3]);
});

it('lists the commit of a rollback, although a later one has the same number', async () => {
  const app = await createApp();
  for (const [commit, instances] of Object.entries({ aaaa: 1, bbbb: 2, cccc: 3, dddd: 2 }))
    await app.deploy(commit, instances);
  await app.rollBack('aaaa');
  await app.rollBack('bbbb');
  expect(await app.listCommits(1)).toEqual(['bbbb']);
});

import { expect, it } from 'vitest';
import { addAliases, type CommitAliases } from '../../../../src/features/versions/commit-aliases.ts';
import { appHistory, findVersion, type VersionReader } from '../../../../src/features/versions/history.ts';
import { planAgainst } from '../plans/plan-against.ts';

/** An app in a Marathon that only stores versions. */
function createApp() {
  const versions: { id: string; version: string; instances?: number }[] = [];
  let aliases: CommitAliases = {};
  const store = (app: object) => versions.unshift({ ...app, id: '/web', version: `v${versions.length}` });
  const marathon = {
    pods: async () => [],
    app: async () => versions[0],
    versions: async () => versions.map(({ version }) => version),
    version: async (_: string, version: string) => versions.find((each) => each.version === version),
    activity: async () => undefined,
  } as unknown as VersionReader;
  return {
    store,
    scale: (instances: number) => store({ ...versions[0], instances }),
    deploy(commit: string, instances: number) {
      const labels = { 'devcluster.commit': commit, 'devcluster.time': `time of ${commit}` };
      const file = { source: 'web.json', apps: [{ id: '/web', cmd: 'serve', instances, labels }], groups: [] };
      const [{ change, definition, keptCode }] = planAgainst(versions.slice(0, 1), file).plans;
      aliases = addAliases(aliases, keptCode ? [keptCode] : []);
      if (change !== 'none') store(definition!);
    },
    async rollBack(commit: string) {
      const { version } = await findVersion(marathon, '/web', commit, aliases['/web']);
      store(await marathon.version('/web', version));
      return versions[0]!.instances;
    },
    listCommits: async (limit = 10) =>
      (await appHistory(marathon, '/web', limit, aliases['/web'])).map(({ commit }) => commit),
  };
}

it('lists a commit that only scales, and rolls back and forth between it and the one before', async () => {
  const app = createApp();
  app.deploy('aaaa', 1);
  app.deploy('bbbb', 3);
  expect([await app.rollBack('aaaa'), await app.rollBack('bbbb'), await app.rollBack('aaaa')]).toEqual([1, 3, 1]);
  expect(await app.listCommits()).toEqual(['aaaa', 'bbbb', 'aaaa', 'bbbb', 'aaaa']);
  expect(await app.listCommits(1)).toEqual(['aaaa']);
});

it('keeps that commit for a version that `scale` makes', async () => {
  const app = createApp();
  app.deploy('aaaa', 1);
  app.deploy('bbbb', 3);
  app.scale(5);
  expect(await app.listCommits()).toEqual(['bbbb', 'bbbb', 'aaaa']);
});

it('tells the commits that changed nothing before a scaling from those after it', async () => {
  const app = createApp();
  app.deploy('aaaa', 1);
  app.deploy('bbbb', 1);
  app.deploy('bbbb-dirty.1', 3);
  app.deploy('cccc', 3);
  expect([await app.rollBack('bbbb'), await app.rollBack('cccc')]).toEqual([1, 3]);
});

it('gives an app without labels the commit only until its definition changes', async () => {
  const app = createApp();
  app.store({ cmd: 'serve', instances: 1, labels: {} });
  app.deploy('bbbb', 3);
  app.store({ cmd: 'serve --fast', instances: 3, labels: {} });
  expect(await app.listCommits()).toEqual([undefined, 'bbbb', undefined]);
});

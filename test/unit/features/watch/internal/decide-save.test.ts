import { expect, it } from 'vitest';
import { isBuildFile } from '../../../../../src/features/builds/image-inputs.ts';
import {
  type AppDecision,
  decideSave,
  type LiveCondition,
  listDecidedIds,
  listTouchedIds,
  type SavedFile,
  type WatchedApp,
} from '../../../../../src/features/watch/internal/decide-save.ts';
import { createPicker } from '../../../../support/repository-steps.ts';

const conditions = {
  reloads: { kind: 'reloads' },
  restarts: { kind: 'restarts' },
  differs: { kind: 'restarts', reason: 'it differs' },
  lacksFolders: { kind: 'lacksFolders', names: ['web/src'] },
  unready: { kind: 'unready', reason: 'its build has failed' },
} satisfies Record<string, LiveCondition>;

const builtFrom = (folder: string, fields: Partial<WatchedApp> = {}): WatchedApp => ({
  definitionFile: `${folder}.json`,
  sourceFolders: [],
  isSource: () => false,
  isBuildInput: (file) => file.startsWith(`${folder}/`),
  isBuildFile: (file) => isBuildFile({ folder, dockerfile: `${folder}/Dockerfile` }, file),
  mayBuildFromAnyFile: false,
  ...fields,
});

/** @param liveFolders the folders of each live app */
function toSavedFile(name: string, liveFolders: Record<string, string[]>): SavedFile {
  const isSettings = /^[^/]+\.(json|yml)$/.test(name);
  const liveIds = Object.keys(liveFolders).filter((id) => liveFolders[id]!.some((folder) => name.startsWith(folder)));
  return { path: `/p/${name}`, name, isSettings, liveIds, isIgnored: liveIds.length > 0 && name.includes('/out/') };
}

function describeTasks({ isOutdated, reloads }: AppDecision): string {
  if (isOutdated) return 'outdated';
  return reloads ? 'reload' : 'unaffected';
}

/** /web is live, /worker is built from its folder `lib`, and /api from a folder of its own. */
function decide(
  names: string[],
  condition?: keyof typeof conditions,
  { hasBefore = false, folders = ['web/src', 'web/lib'] } = {},
) {
  const web = { liveBuild: 0, condition: condition && conditions[condition], mayBuildFromAnyFile: hasBefore };
  const apps = { '/web': builtFrom('/p/web', web), '/worker': builtFrom('/p/web/lib'), '/api': builtFrom('/p/api') };
  const files = names.map((name) => toSavedFile(name, { '/web': folders }));
  const decision = decideSave(files, new Map(Object.entries(apps)));
  return { decision, web: decision.apps.get('/web')! };
}

it.each<
  [string[], keyof typeof conditions | undefined, touched: string[], built: string, tasks: string, jobs: boolean]
>([
  [['web/src/a.js'], 'reloads', [], '', 'reload', false],
  [['web/src/a.js'], 'restarts', ['/web'], '', 'outdated', false],
  [['web/src/a.js'], 'lacksFolders', [], '', 'unaffected', false],
  [['web/src/a.js'], 'unready', ['/web'], '/web /worker /api', 'unaffected', true],
  [['web/lib/a.js'], 'reloads', ['/worker'], '/worker /api', 'reload', true],
  [['web/lib/out/a.js'], 'reloads', [], '', 'reload', false],
  [['web/package.json'], undefined, ['/web'], '/web /worker /api', 'unaffected', true],
  [['web/src/a.js', 'web/package.json'], 'restarts', ['/web'], '/web /worker /api', 'outdated', true],
  [['web/src/a.js', 'api/a.js'], 'restarts', ['/api', '/web'], '/worker /api', 'outdated', false],
  [['api/a.js'], undefined, ['/api'], '/worker /api', 'unaffected', true],
  [['api.json'], undefined, ['/api'], '/worker /api', 'unaffected', true],
  [['web.json'], undefined, ['/web'], '/web /worker /api', 'unaffected', true],
  [['devcluster.yml'], undefined, [], '/web /worker /api', 'unaffected', true],
])('%j, while the live app %s, concerns %j and builds "%s"', (files, condition, touched, built, tasks, runsJobs) => {
  const { decision, web } = decide(files, condition);
  const builtIds = listDecidedIds(decision, ({ builds }) => builds).join(' ');
  expect([listTouchedIds(decision), builtIds, describeTasks(web), web.runsJobs]).toEqual([
    touched,
    built,
    tasks,
    runsJobs,
  ]);
});

it("runs a `before` without inputs for any save but a live one or another app's definition", () => {
  const builds = (file: string, condition?: 'reloads') => decide([file], condition, { hasBefore: true }).web.builds;
  expect([builds('web/lib/a.js', 'reloads'), builds('api.json'), builds('api/a.js')]).toEqual([false, false, true]);
});

it.each([
  ['Dockerfile', true],
  ['.dockerignore', true],
  ['package-lock.json', true],
  ['requirements-dev.txt', true],
  ['go.mod', true],
  ['notes.txt', false],
  ['fixtures/package.json', false],
])('builds for %s in a live context: %s', (name, builds) => {
  const { web } = decide([`web/${name}`], 'reloads', { folders: ['web/'] });
  const text = builds
    ? `/web is built, since its image depends on web/${name}`
    : '/web sees the save in its live folder';
  expect(web).toMatchObject({ builds, reason: { level: 'note', text } });
});

const folders = ['a', 'a/lib', 'b'];
const fileNames = ['main.js', 'src/main.js', 'src/out/main.js', 'Dockerfile', 'package.json'];
const paths = [
  ...folders.flatMap((folder) => [`${folder}.json`, ...fileNames.map((name) => `${folder}/${name}`)]),
  'devcluster.yml',
  'README.md',
];

function createRandomSave(seed: number) {
  const pick = createPicker(seed);
  const liveFolders: Record<string, string[]> = {};
  const apps = ['/one', '/two', '/three'].map((id): [string, WatchedApp, string] => {
    const [folder, kind] = [pick(folders), pick(['live', 'live', 'built', 'source'])];
    if (kind === 'live') liveFolders[id] = [pick([`${folder}/`, `${folder}/src/`])];
    const fields: Partial<WatchedApp> = {
      definitionFile: `/p/${pick(['a', 'b'])}.json`,
      liveBuild: kind === 'live' ? folders.indexOf(folder) : undefined,
      mayBuildFromAnyFile: kind !== 'source' && pick([false, false, true]),
      ...(kind === 'source' && {
        sourceFolders: [`/p/${folder}`],
        isSource: (file) => file.startsWith(`/p/${folder}/`),
        isBuildInput: () => false,
        isBuildFile: () => false,
      }),
    };
    return [id, builtFrom(`/p/${folder}`, fields), folder];
  });
  const names = new Set(
    Array.from({ length: pick([1, 1, 2, 4]) }, () => pick(paths.filter((path) => path !== 'a/lib.json'))),
  );
  const files = [...names].map((name) => toSavedFile(name, liveFolders));
  for (const [id, app] of apps)
    if (files.some(({ liveIds }) => liveIds.includes(id))) app.condition = pick(Object.values(conditions));
  return { files, apps };
}

it('never leaves an app unchanged after a save of its input without a reason that is printed', () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 3000; seed++) {
    const { files, apps } = createRandomSave(seed);
    const decision = decideSave(files, new Map(apps.map(([id, app]) => [id, app])));
    for (const [id, app, folder] of apps) {
      const { builds, runsJobs, reason } = decision.apps.get(id)!;
      const tasks = describeTasks(decision.apps.get(id)!);
      const own = files.filter(
        ({ name, isIgnored, liveIds }) => name.startsWith(`${folder}/`) && (!isIgnored || liveIds.includes(id)),
      );
      const isMounted = ({ path, liveIds }: SavedFile) => liveIds.includes(id) && !app.isBuildFile(path);
      const context = `seed ${seed}, ${id}`;
      if (own.length === 0 && !files.some(({ path }) => path === app.definitionFile)) continue;
      outcomes.add(`${tasks} ${builds}`);
      expect(reason?.text, context).toContain(id);
      if (app.sourceFolders.length > 0 && own.length > 0) expect(tasks, context).toBe('outdated');
      // Only a new image has a file that isn't mounted, and a built app is always compared with what runs.
      else if (!own.every(isMounted) || own.length === 0) expect([builds, runsJobs], context).toEqual([true, true]);
      else if (!builds && tasks !== 'outdated') expect(reason?.level, context).toMatch(/note|warn/);
    }
  }
  expect([...outcomes]).toEqual(
    expect.arrayContaining(['reload false', 'outdated false', 'unaffected false', 'unaffected true']),
  );
});

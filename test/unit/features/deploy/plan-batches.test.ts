import { expect, it } from 'vitest';
import type { Json } from '#support/values/map-strings';
import { describeOrder } from '../../../../src/cli/deploying/order-text.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { buildRequest } from '../../../support/planned-batches.ts';

interface Project {
  /** A text stands for a file with one plain app. */
  files: (string | Json)[];
  names?: Record<string, string[]>;
  jobs?: string[];
  lockedIds?: string[][];
  crowdedIds?: string[];
  steps?: Record<string, 'none' | 'create' | 'remove'>;
}

function plan({ files, names = {}, jobs = [], lockedIds = [], crowdedIds, steps }: Project, isInTurn = false) {
  const definitions = files.map((file) => toDefinitions('file', typeof file === 'string' ? { id: file } : file));
  return buildRequest(definitions, {
    prepare: jobs.map((app) => ({ app, run: 'migrate' })),
    facts: isInTurn
      ? undefined
      : { namedIds: new Map(Object.entries(names)), lockedIds, crowdedIds: new Set(crowdedIds) },
    ...(steps && { steps: Object.entries(steps).map(([id, change]) => ({ id, change })) }),
  });
}

/** `/b: /a up` means that /b waits until /a is up. */
function describeWaits({ batches }: ReturnType<typeof plan>): string[] {
  return batches.map(({ roots, after }) =>
    [roots.join(' '), ...after.map(({ index, until }) => `${batches[index]!.roots} ${until}`)].join(': '),
  );
}

const withVolume = (id: string) => ({
  id,
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }] },
});
const withPort = (id: string, port: number) => ({ id, portDefinitions: [{ port }] });

it.each<[string, Project, string[]]>([
  ['starts independent files together', { files: ['/a', '/b'] }, ['/a', '/b']],
  ['waits for a dependency', { files: [{ id: '/a', dependencies: ['/b'] }, '/b', '/c'] }, ['/b', '/a: /b up', '/c']],
  ['waits for a group around an app', { files: [{ id: '/g', apps: [] }, '/g/a'] }, ['/g', '/g/a: /g up']],
  [
    'moves a caller behind the app that it names',
    { files: ['/api', '/x', '/db'], names: { '/api': ['/db'] } },
    ['/x', '/db', '/api: /db up'],
  ],
  [
    'moves the dependants of a caller with it',
    { files: ['/api', { id: '/web', dependencies: ['/api'] }, '/db'], names: { '/api': ['/db'] } },
    ['/db', '/api: /db up', '/web: /api up'],
  ],
  [
    "keeps the list's order in a cycle of addresses",
    { files: ['/a', '/b', '/c'], names: { '/a': ['/b'], '/b': ['/c'], '/c': ['/a'] } },
    ['/a', '/b', '/c: /a up'],
  ],
  [
    'lets a dependency outrank an address',
    { files: ['/a', { id: '/b', dependencies: ['/a'] }], names: { '/a': ['/b'] } },
    ['/a', '/b: /a up'],
  ],
  [
    'waits only for the job of an earlier file',
    { files: ['/db', '/web', '/worker'], jobs: ['/web'] },
    ['/db', '/web', '/worker: /web prepared'],
  ],
  [
    'moves no batch with a job for an address',
    { files: ['/web', '/worker'], jobs: ['/web'], names: { '/web': ['/worker'] } },
    ['/web', '/worker: /web prepared'],
  ],
  [
    'moves no batch with a job for the address in one that it needs',
    { files: ['/db', '/web', '/worker'], jobs: ['/web'], names: { '/db': ['/worker'], '/web': ['/db'] } },
    ['/db', '/web: /db up', '/worker: /web prepared'],
  ],
  [
    'moves a caller behind an app with a job',
    { files: ['/front', '/web'], jobs: ['/web'], names: { '/front': ['/web'] } },
    ['/web', '/front: /web up'],
  ],
  [
    'moves a caller past a job of another app',
    { files: ['/api', '/web', '/users'], jobs: ['/web'], names: { '/api': ['/users'] } },
    ['/web', '/users: /web prepared', '/api: /web prepared: /users up'],
  ],
  [
    'moves no app with data past a job',
    {
      files: [
        {
          id: '/db',
          container: { type: 'DOCKER', volumes: [{ containerPath: '/rows', hostPath: '/srv/rows', mode: 'RW' }] },
        },
        '/web',
        '/metrics',
      ],
      jobs: ['/web'],
      names: { '/db': ['/metrics'] },
    },
    ['/db', '/web', '/metrics: /web prepared'],
  ],
  [
    'leaves the room to an earlier app that may not fit otherwise',
    { files: ['/db', { id: '/big', dependencies: ['/db'] }, '/small'], crowdedIds: ['/big'] },
    ['/db', '/big: /db up', '/small: /big stored'],
  ],
  [
    'moves no app with data past a job for the address in one that it needs',
    {
      files: [
        '/x',
        {
          id: '/db',
          dependencies: ['/x'],
          container: { type: 'DOCKER', volumes: [{ containerPath: '/rows', hostPath: '/srv/rows', mode: 'RW' }] },
        },
        '/web',
        '/y',
      ],
      jobs: ['/web'],
      names: { '/x': ['/y'] },
    },
    ['/x', '/db: /x up', '/web', '/y: /web prepared'],
  ],
  [
    'lets a job wait for a new volume, which would make it due',
    { files: [withVolume('/db'), '/web'], jobs: ['/web'] },
    ['/db', '/web: /db up'],
  ],
  [
    'lets no job wait for an unchanged app with a volume',
    { files: [withVolume('/db'), '/web'], jobs: ['/web'], steps: { '/db': 'none', '/web': 'none' } },
    ['/db', '/web'],
  ],
  [
    'starts no new app before an earlier group has removed its own',
    { files: [{ id: '/g', apps: [] }, '/db'], steps: { '/g/db': 'remove', '/db': 'create' } },
    ['/g', '/db: /g up'],
  ],
  [
    'keeps the apps of a running deployment apart',
    { files: ['/a', '/b', '/c'], lockedIds: [['/a', '/c']] },
    ['/a', '/b', '/c: /a up'],
  ],
  [
    'lets an app take its service port before Marathon assigns it',
    { files: [withPort('/a', 10000), '/b'], names: { '/a': ['/b'] } },
    ['/a', '/b: /a stored'],
  ],
  ["ignores a service port that Marathon won't assign", { files: [withPort('/a', 10100), '/b'] }, ['/a', '/b']],
])('%s', (_, project, expected) => {
  expect(describeWaits(plan(project))).toEqual(expected);
});

it('in turn, each file follows the one before it, whatever it names', () => {
  const project = { files: ['/api', '/x', '/db'], names: { '/api': ['/db'] } };
  expect(describeWaits(plan(project, true))).toEqual(['/api', '/x: /api up', '/db: /x up']);
});

it('`diff` says what waits for what', () => {
  const project = { files: ['/api', '/db', '/web', '/worker'], names: { '/api': ['/db'] }, jobs: ['/web'] };
  expect(describeOrder(plan(project))).toEqual([
    '/api waits for /db',
    '`prepare` of /web, if it is due, waits for /db, /api',
    '/worker waits for `prepare` of /web',
  ]);
  expect(describeOrder(plan(project, true))).toEqual(['In turn: /api → /db → /web → /worker']);
  expect(describeOrder(plan({ files: ['/a', '/b'] }))).toEqual([]);
});

it('lets an app crash while a later one starts only if it names that, or has followed it in the list', () => {
  const { batches } = plan({
    files: ['/api', '/x', '/db', '/y'],
    names: { '/api': ['/db'], '/db': ['/y'], '/y': ['/db'] },
  });
  const needs = batches.map(({ roots, laterNeeds }) => [roots[0], laterNeeds.map((index) => batches[index]!.roots[0])]);
  expect(Object.fromEntries(needs)).toEqual({ '/x': ['/api'], '/db': ['/api', '/y'], '/api': [], '/y': [] });
});

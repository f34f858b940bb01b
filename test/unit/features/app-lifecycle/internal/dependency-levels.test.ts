import { expect, it } from 'vitest';
import type { GroupInput } from '../../../../../src/clients/marathon.ts';
import {
  buildDependencyGraph,
  sortIntoLevels,
} from '../../../../../src/features/app-lifecycle/internal/dependency-levels.ts';

function sortIds(root: GroupInput, deployed: string[], selected = deployed): string[][] {
  const apps = selected.map((id) => ({ id }));
  return sortIntoLevels(apps, buildDependencyGraph(root, deployed)).map((level) => level.map(({ id }) => id));
}

it("puts the members of a nested group after the apps and pods of the group's dependencies", () => {
  const back = { id: '/back', apps: [{ id: '/back/db' }], pods: [{ id: '/back/pod' }] };
  const inner = { id: '/front/inner', apps: [{ id: '/front/inner/web' }] };
  const root = { id: '/', groups: [{ id: '/front', dependencies: ['/back'], groups: [inner] }, back] };
  expect(sortIds(root, ['/front/inner/web', '/back/db', '/back/pod'])).toEqual([
    ['/back/db', '/back/pod'],
    ['/front/inner/web'],
  ]);
});

it("follows dependencies through apps that aren't selected, and ignores those that aren't deployed", () => {
  const apps = [
    { id: '/a', dependencies: ['/b'] },
    { id: '/b', dependencies: ['/c'] },
    { id: '/c', dependencies: ['/gone'] },
  ];
  expect(sortIds({ id: '/', apps }, ['/a', '/b', '/c'], ['/a', '/c'])).toEqual([['/c'], ['/a']]);
});

it('lists every app of a cycle once', () => {
  const apps = [
    { id: '/a', dependencies: ['/b'] },
    { id: '/b', dependencies: ['/a'] },
  ];
  expect(sortIds({ id: '/', apps }, ['/a', '/b']).flat().sort()).toEqual(['/a', '/b']);
});

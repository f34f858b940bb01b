import { describe, expect, it } from 'vitest';
import { readCodeVersion } from '../../../../src/features/builds/code-version.ts';
import { imagesOf } from '../../../../src/features/definitions/shape.ts';
import { planEdit } from '../../../../src/features/rollout/edit.ts';
import { addAliases, listAliases } from '../../../../src/features/versions/commit-aliases.ts';
import { type Circumstances, planAgainst } from './plan-against.ts';

const source = (commit: string, time: string) => ({ 'devcluster.commit': commit, 'devcluster.time': time });
const running = { id: '/web', cmd: 'serve', instances: 1, labels: { team: 'shop', ...source('a1', 'before') } };

/** @param fields of the app, both as it runs and as it is deployed again from a later commit */
function plan(fields: object, circumstances?: Circumstances) {
  const app = { ...running, labels: { team: 'shop', ...source('b2', 'now') }, ...fields };
  const definitions = { source: 'web.json', sources: '/home/me/shop', apps: [app], groups: [] };
  const planned = planAgainst([{ ...running, ...fields }], definitions, circumstances);
  return { change: planned.plans[0]?.change, labels: planned.definitions.apps[0]?.labels };
}

it('a commit alone replaces no app that uses none of its files', () => {
  expect(plan({})).toEqual({ change: 'none', labels: running.labels });
  const labels = { team: 'shop', ...source('b2', 'now') };
  expect(plan({ cmd: 'serve /home/me/shop/web' })).toEqual({ change: 'update', labels });
  expect(plan({ cmd: 'cd /home/me/shop; exec ./web' }).change).toBe('update');
});

it.each([
  ['becomes an alias of the running version if it changes nothing', 'serve', ['b2']],
  ['is no alias of the version that it replaces', 'serve --fast', []],
])('a commit %s', (_, cmd, expected) => {
  const app = { ...running, cmd, labels: { ...running.labels, ...source('b2', 'now') } };
  const definitions = { source: 'web.json', sources: '/home/me/shop', apps: [app], groups: [] };
  const keptCode = planAgainst([running], definitions).plans.flatMap((each) => each.keptCode ?? []);
  expect(listAliases(addAliases({}, keptCode)['/web'] ?? [], readCodeVersion(running))).toEqual(expected);
});

it.each(['shop-old', 'shop.bak', 'shops', 'shop2'])('%s is another folder than shop', (other) => {
  expect(plan({ cmd: `serve /home/me/${other}/web` }).change).toBe('none');
});

it('replaces an app whose image has the same name but new content', () => {
  const { change, labels } = plan({}, { observations: { imageReplaced: ['/web'] } });
  expect(change).toBe('update');
  expect(labels).not.toMatchObject({ 'devcluster.time': 'before' });
});

/** Deploys a newer image, in an app and in a pod, and returns what then runs. */
function deployImage({ built = 'c1', label = 'c1', after = 'shop:b2', cmd = 'serve' }) {
  const labels = { ...source('a1', 'before'), ...(label ? { 'devcluster.image': label } : {}) };
  const appWith = (image: string) => ({ id: '/web', container: { type: 'DOCKER', docker: { image } } });
  const podWith = (image: string) => ({
    id: '/pod',
    containers: [{ name: 'a', resources: { cpus: 1, mem: 32 }, image: { kind: 'DOCKER', id: image } }],
  });
  const deployed = [
    { ...appWith('shop:a1-dirty'), cmd: 'serve', labels },
    { ...podWith('shop:a1-dirty'), labels },
  ];
  const next = source('b2', 'now');
  const apps = [
    { ...appWith(after), cmd, labels: next },
    { ...podWith(after), labels: next },
  ];
  const images = new Map([['shop:b2', { content: built, id: 'sha256:b', isRebuilt: true }]]);
  const planned = planAgainst(deployed, { source: 'shop.json', apps, groups: [] }, { images });
  return planned.definitions.apps.map(
    (app) => `${planned.plans.find(({ id }) => id === app.id)?.change} ${imagesOf(app)}`,
  );
}

it('an image with another name but the same content replaces nothing', () => {
  const kept = 'none shop:a1-dirty';
  const replaced = 'update shop:b2';
  expect(deployImage({})).toEqual([kept, kept]);
  expect(deployImage({ built: 'c2' })).toEqual([replaced, replaced]);
  // What else changes comes with the new image.
  expect(deployImage({ cmd: 'serve --fast' })).toEqual([replaced, kept]);
  // Deployed by a release that didn't record the content.
  expect(deployImage({ label: '' })).toEqual([replaced, replaced]);
  expect(deployImage({ after: 'nginx:1' })).toEqual(['update nginx:1', 'update nginx:1']);
});

it.each([
  [{ groups: [{ id: 'sub', apps: [] }] }, ['/g/sub/b']],
  [{ groups: [{ id: 'sub', pods: [] }] }, []],
  [{ groups: [] }, ['/g/sub/b']],
  [{ apps: [] }, ['/g/a']],
  [{ apps: [{ id: 'a' }], pods: [{ id: '/g/other', containers: [] }] }, ['/g/p']],
  [{ dependencies: [] }, []],
])('a group with %j removes only what Marathon removes', (members, removed) => {
  const child = { id: '/g/sub', apps: [{ id: '/g/sub/b' }], groups: [] };
  const before = { id: '/g', apps: [{ id: '/g/a' }], pods: [{ id: '/g/p' }], groups: [child] };
  const group = { id: '/g', ...members };
  const groups = new Map([['/g', before as never]]);
  const { plans } = planAgainst([], { source: 'group.json', apps: [], groups: [group] }, { groups });
  expect(plans.filter(({ change }) => change === 'remove').map(({ id }) => id)).toEqual(removed);
});

/** Plans the running app from a later commit. */
function planEdited(before: object, edit: object, circumstances?: Circumstances) {
  const app = { ...running, ...before, labels: { team: 'shop', ...source('b2', 'now') }, ...edit };
  const file = { source: 'web.json', sources: '/shop', apps: [app], groups: [] };
  return planAgainst([{ ...running, ...before }], file, circumstances).plans[0]!;
}

describe('a change of the number of instances', () => {
  it('keeps the labels, and shows no other difference', () => {
    expect(planEdited({}, { instances: 3 })).toMatchObject({
      action: { kind: 'scale', instances: { before: 1, after: 3 } },
      differences: [{ path: 'instances' }],
      definition: { instances: 3, labels: running.labels },
    });
  });

  it.each([
    [[], 'scale'],
    [['/web'], 'replace'],
  ])('on a target, with new commits of %j, has the action %s', (definitionCommitted, kind) => {
    const circumstances = { recordsCommitsInLabels: true, observations: { definitionCommitted } };
    expect(planEdited({}, { instances: 3 }, circumstances).action.kind).toBe(kind);
  });

  it('sends nothing for a pod that has that number', () => {
    const pod = { id: '/pod', containers: [], scaling: { kind: 'fixed', instances: 2 } };
    expect(planEdit(pod as never, { instances: 2 }, new Date()).request).toBeUndefined();
  });
});

it('counts a fixed host port that becomes 0 as a change', () => {
  const withPort = (hostPort: number) => ({
    networks: [{ mode: 'container/bridge' }],
    container: { type: 'DOCKER', docker: { image: 'web' }, portMappings: [{ containerPort: 80, hostPort }] },
  });
  expect(planEdited(withPort(8080), withPort(0)).action.reasons).toEqual(['container.portMappings.0.hostPort changes']);
});

it('shows that a cancelled upgrade begins again, although the definition stays', () => {
  const plan = planEdited({}, {}, { observations: { upgradeCancelled: ['/web'] } });
  expect(plan).toMatchObject({ change: 'none', action: { kind: 'replace' } });
});

it.each([
  [{}, true],
  [{ mem: 64 }, false],
])('tells whether a build decides about the tasks, with the edit %j', (edit, dependsOnBuild) => {
  const withImage = (image: string) => ({ container: { type: 'DOCKER', docker: { image } } });
  const before = { ...withImage('web:a1'), labels: { ...running.labels, 'devcluster.image': 'c1' } };
  const images = new Map([['web:b2', { content: '', id: '', isPending: true }]]);
  expect(planEdited(before, { ...withImage('web:b2'), ...edit }, { images }).action).toMatchObject({ dependsOnBuild });
});

it.each([
  ['*', 'replace'],
  [undefined, 'keep'],
])('counts the removal of an older default only if Marathon reports a role (%s)', (role, kind) => {
  const file = { source: 'web.json', apps: [running], groups: [] };
  const stored = { ...running, role, maxLaunchDelaySeconds: 3600 };
  expect(planAgainst([stored], file).plans[0]!.action.kind).toBe(kind);
});

it.each(['fileSaved', 'otherFilesStarted', 'secretChanged'])('keeps a scaling when only %s restarts an app', (sign) => {
  const fields = { cmd: '/shop/web', labels: { ...running.labels, 'devcluster.files': 'f1 web.json' } };
  const { inputs } = planEdited(fields, fields, { deployedInputs: new Map() });
  const circumstances = { deployedInputs: new Map([['/web', inputs!]]), observations: { [sign]: ['/web'] } };
  const { action } = planEdited({ ...fields, instances: 3 }, { ...fields, instances: 1 }, circumstances);
  expect(action).toMatchObject({ kind: 'replace', instances: { before: 3, after: 3 } });
});

it('keeps an app whose folder only differs by what its tasks have written at their start', () => {
  const withFiles = (hash: string) => ({
    cmd: '/shop/web',
    labels: { ...running.labels, 'devcluster.checkout': hash },
  });
  const plan = (observations: object) => planEdited(withFiles('a'), withFiles('b'), { observations }).action.kind;
  expect([plan({}), plan({ onlyOutputChanged: ['/web'] })]).toEqual(['replace', 'keep']);
});

it('replaces an app without a folder for a save, as in a live folder', () => {
  const plan = planEdited({}, {}, { observations: { fileSaved: ['/web'] } });
  expect(plan).toMatchObject({ action: { kind: 'replace' }, isForSave: true });
});

describe('the restart of a pod', () => {
  const containers = [{ name: 'a', resources: { cpus: 1, mem: 32 }, exec: { command: { shell: 'serve' } } }];
  const pod = { id: '/pod', containers, labels: running.labels, scaling: { kind: 'fixed', instances: 1 } };
  const restart = (current: object, at: number) =>
    (planEdit(current as never, 'restart', new Date(at)).request as unknown as { pod: typeof pod }).pod;
  const deploy = (current: typeof pod, edit: object) =>
    planAgainst([current], { source: 'pod.json', apps: [{ ...pod, ...edit }], groups: [] }).plans[0]!;

  it('changes a label each time, but none that identifies its code', () => {
    const first = restart(pod, 1);
    expect(first.labels).not.toEqual(pod.labels);
    expect(restart(first, 2).labels).not.toEqual(first.labels);
    expect(readCodeVersion(first)).toEqual(readCodeVersion(pod));
  });

  it.each([
    [1, 'keep'],
    [2, 'scale'],
  ])('is no change for a later deployment of %d instances', (instances, kind) => {
    const restarted = restart(pod, 1);
    const { action, definition } = deploy(restarted, { scaling: { kind: 'fixed', instances } });
    expect([action.kind, definition?.labels]).toEqual([kind, restarted.labels]);
  });

  it('follows a change that the upstream Marathon would only store', () => {
    const { action, definition } = deploy(pod, { executorResources: { cpus: 0.2, mem: 64, disk: 10 } });
    expect(action.kind).toBe('replace');
    expect(definition?.labels).not.toEqual(pod.labels);
  });
});

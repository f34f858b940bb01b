import { describe, expect, it } from 'vitest';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { compareApp } from '../../../../src/features/versions/differences.ts';
import { buildAppInfo } from '../../../support/builders.ts';

/** An app as Marathon answers it. */
const running = buildAppInfo({
  id: '/shop/web',
  cmd: 'serve',
  acceptedResourceRoles: ['*'],
  backoffFactor: 1.15,
  backoffSeconds: 1,
  cpus: 0.1,
  mem: 128,
  disk: 0,
  gpus: 0,
  executor: '',
  instances: 3,
  env: { COLOR: 'red', KEEP: '1' },
  labels: { team: 'shop' },
  healthChecks: [{ protocol: 'HTTP', path: '/', gracePeriodSeconds: 300, intervalSeconds: 2, ipProtocol: 'IPv4' }],
  killSelection: 'YOUNGEST_FIRST',
  maxLaunchDelaySeconds: 300,
  networks: [{ mode: 'host' }],
  portDefinitions: [{ port: 10001, protocol: 'tcp' }],
  dependencies: ['/shop/db'],
  requirePorts: false,
  role: '*',
  unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
  upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
  version: '2026-01-01T00:00:00.000Z',
  tasksRunning: 3,
});

const same = {
  id: '/shop/web',
  cmd: 'serve',
  cpus: 0.1,
  instances: 3,
  env: { COLOR: 'red', KEEP: '1' },
  labels: { team: 'shop' },
  healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 2 }],
  dependencies: ['/shop/db'],
  portDefinitions: [{ port: 0, protocol: 'tcp' }],
};

describe('what a deployment changes', () => {
  it('is nothing when the definition says what runs, whatever Marathon has filled in', () => {
    expect(compareApp(running, same)).toEqual({ id: '/shop/web', change: 'none', differences: [] });
    expect(compareApp(running, { ...same, ports: [0], portDefinitions: undefined }).change).toBe('none');
    expect(compareApp(running, { ...same, id: 'web', dependencies: ['db'] }, '/shop').change).toBe('none');
  });

  it('is nothing for a pod either, whatever Marathon has filled in', () => {
    const resources = { cpus: 0.1, mem: 32 };
    const pod = { id: 'pair', containers: [{ name: 'a', exec: { command: { shell: 'serve' } }, resources }] };
    const answered = {
      id: '/shop/pair',
      version: '2026-01-01T00:00:00.000Z',
      containers: [{ ...pod.containers[0], resources: { ...resources, disk: 0, gpus: 0 } }],
      scaling: { kind: 'fixed', instances: 1 },
      scheduling: {
        backoff: { backoff: 1, backoffFactor: 1.15, maxLaunchDelay: 300 },
        upgrade: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
        placement: {},
        killSelection: 'YOUNGEST_FIRST',
        unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
      },
      executorResources: { cpus: 0.1, mem: 32, disk: 10 },
      role: '*',
    } as unknown as PodJson;
    expect(compareApp(answered, pod, '/shop')).toEqual({ id: '/shop/pair', change: 'none', differences: [] });
    const changed = { ...pod, environment: { COLOR: 'red' }, scaling: { kind: 'fixed', instances: 2 } };
    expect(compareApp(answered, changed, '/shop').differences).toEqual([
      { path: 'environment', kind: 'added', after: { COLOR: 'red' } },
      { path: 'scaling.instances', kind: 'changed', before: 1, after: 2 },
    ]);
  });

  it('is a new app when there is none', () => {
    expect(compareApp(undefined, same).change).toBe('create');
  });

  it('is listed by field, including removed fields', () => {
    const { cpus: _, labels: __, ...rest } = same;
    const { change, differences } = compareApp(running, {
      ...rest,
      instances: 1,
      env: { COLOR: 'tomato', NEW: 'x' },
      healthChecks: [{ protocol: 'HTTP', path: '/ready', intervalSeconds: 2 }],
    });
    expect(change).toBe('update');
    expect(differences).toEqual([
      { path: 'instances', kind: 'changed', before: 3, after: 1 },
      { path: 'env.COLOR', kind: 'changed', before: 'red', after: 'tomato' },
      { path: 'env.NEW', kind: 'added', after: 'x' },
      { path: 'env.KEEP', kind: 'removed', before: '1' },
      { path: 'healthChecks.0.path', kind: 'changed', before: '/', after: '/ready' },
      { path: 'cpus', kind: 'changed', before: 0.1, after: 1 },
      { path: 'labels.team', kind: 'removed', before: 'shop' },
    ]);
  });

  it('is nothing when only the deployment time differs', () => {
    const labelled = { ...running, labels: { team: 'shop', 'devcluster.time': 'then' } } as AppInfo;
    expect(compareApp(labelled, { ...same, labels: { team: 'shop', 'devcluster.time': 'now' } }).change).toBe('none');
  });

  it('ignores differences between legacy and current syntax', () => {
    const docker = buildAppInfo({
      ...running,
      cmd: undefined,
      networks: [{ mode: 'container/bridge' }],
      container: { type: 'DOCKER', docker: { image: 'x:1' }, portMappings: [{ containerPort: 80, hostPort: 0 }] },
    });
    const { cmd: _, portDefinitions: __, ...rest } = same;
    const container = {
      type: 'DOCKER',
      docker: { image: 'x:1', network: 'BRIDGE', portMappings: [{ containerPort: 80 }] },
    };
    expect(compareApp(docker, { ...rest, container }).differences).toEqual([]);
  });
});

describe('a difference', () => {
  const listSides = (fields: object) =>
    compareApp(running, { ...running, ...fields } as never).differences.map(({ after }) => after);

  it.each([
    { cmd: 'serve --password hunter' },
    { env: { ...running.env, DB_PASSWORD: 'hunter' } },
    { env: { ...running.env, 'db.password': 'hunter' } },
    { env: { ...running.env, DB_PASSWORD: 'hunter-2-b', COPY: 'x hunter-2-b' } },
    { healthChecks: [{ protocol: 'HTTP', path: '/?token=hunter' }] },
    { fetch: [{ uri: 'https://anna:hunter@example.com/a?sig=hunter' }] },
  ])('has no secret of %j', (fields) => {
    const text = JSON.stringify(listSides(fields));
    expect(text).toContain('(removed)');
    expect(text).not.toContain('hunter');
  });

  it('shows the names of secrets and of images', () => {
    const fields = {
      env: { ...running.env, DB: { secret: 'DB_PASSWORD' } },
      secrets: { DB_PASSWORD: { source: 'DB_PASSWORD' } },
      container: { type: 'DOCKER', docker: { image: 'shop/auth:1.2' } },
    };
    const text = JSON.stringify(listSides(fields));
    expect(text).toContain('shop/auth:1.2');
    expect(text).not.toContain('(removed)');
  });
});

// Valid definitions, ways to damage them, and the ways in which devcluster reads a definition.

import { join } from 'node:path';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { Patch } from '../../../../src/config/types.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { deployDefinitions, planDeployment } from '../../../../src/features/deploy/deploy.ts';
import {
  proposeConfigForFiles,
  proposeConfigForSearch,
} from '../../../../src/features/init/internal/propose-config.ts';
import { searchRepository } from '../../../../src/features/init/search-repository.ts';
import { completeDefinitions } from '../../../../src/features/kubernetes/complete.ts';
import { toKubernetes } from '../../../../src/features/kubernetes/convert.ts';
import { checkDefinitions } from '../../../../src/features/loading/check.ts';
import { loadDefinitions } from '../../../../src/features/loading/load.ts';
import { patchObjects } from '../../../../src/features/loading/local-patches.ts';
import { loadDefinitionObjects } from '../../../../src/features/loading/objects.ts';
import { loadProject } from '../../../../src/features/project/project.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { buildDestination } from '../../../support/builders.ts';
import { buildRequest } from '../../../support/planned-batches.ts';
import { fakeRuntime, makeAllocation } from '../../cluster/fakes.ts';
import { emptyState } from '../scripted-marathon.ts';

const app = {
  id: '/shop/web',
  args: ['serve', '{{cluster.name}}'],
  instances: 1,
  role: 'shop',
  acceptedResourceRoles: ['*'],
  constraints: [['hostname', 'UNIQUE']],
  dependencies: ['/shop/db'],
  env: { DB_HOST: 'db.example.com' },
  labels: { HAPROXY_GROUP: 'external' },
  fetch: [{ uri: 'https://example.com/a.tgz' }],
  networks: [{ mode: 'container/bridge' }],
  container: {
    type: 'DOCKER',
    docker: { image: 'web:1', forcePullImage: true, parameters: [{ key: 'user', value: '0' }] },
    portMappings: [{ containerPort: 80, hostPort: 0 }],
    volumes: [{ containerPath: '/data', hostPath: '/srv/data', mode: 'RW' }],
  },
  healthChecks: [{ protocol: 'COMMAND', command: { value: 'true' } }],
  upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
};
const pod = {
  id: '/shop/pod',
  environment: { STAGE: 'dev' },
  labels: { team: 'shop' },
  containers: [
    {
      name: 'web',
      resources: { cpus: 0.1, mem: 32 },
      image: { kind: 'DOCKER', id: 'web:1', forcePull: true },
      exec: { command: { shell: 'serve' } },
      endpoints: [{ name: 'http', hostPort: 0 }],
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    },
  ],
  volumes: [{ name: 'data', host: '/srv/data' }],
  scaling: { instances: 1 },
  scheduling: { placement: { acceptedResourceRoles: ['*'] } },
};
/** An app without instances doesn't need its secrets to exist. */
const suspendedApp = {
  id: 'job',
  cmd: 'serve',
  instances: 0,
  env: { KEY: { secret: 'key' } },
  secrets: { key: { source: 'key' } },
};
const group = {
  id: '/shop',
  dependencies: ['/other'],
  enforceRole: false,
  apps: [{ id: 'db', cmd: 'serve', ports: [0], uris: ['https://example.com/a.tgz'] }],
  pods: [{ id: 'pod', containers: [{ name: 'a', resources: {}, exec: { command: { shell: 'serve' } } }] }],
  groups: [{ id: 'inner', apps: [suspendedApp], groups: [] }],
};
/** Marathon's responses have a `version`, and are converted before they are read as definitions. */
const savedGroup = {
  id: '/shop',
  version: '2026-01-01T00:00:00.000Z',
  apps: group.apps,
  pods: [],
  groups: [{ id: 'a' }],
};

export type Path = readonly (string | number)[];

/** Each field of the valid definitions, and the fields that only another kind of definition has. */
export const fields: { definition: Json; path: Path }[] = [app, pod, group, savedGroup].flatMap((definition) =>
  [...listPaths(definition), ...['containers', 'container', 'apps', 'volumes', 'spec'].map((name) => [name])].map(
    (path) => ({ definition, path }),
  ),
);

/** `undefined` removes the field. */
export const wrongValues = [
  undefined,
  null,
  7,
  true,
  '',
  'text',
  '{{cluster.nodes}}',
  [],
  [null],
  ['text'],
  [[]],
  [{}],
  {},
  { a: null },
];

export const patches: Patch[] = [
  { app: '*', set: { 'env.A': 1, 'containers[name=web].resources.mem': 64 }, remove: ['constraints[hostname:UNIQUE]'] },
];

function listPaths(value: unknown): Path[] {
  if (value === null || typeof value !== 'object') return [];
  return Object.entries(value).flatMap(([key, member]) => [[key], ...listPaths(member).map((rest) => [key, ...rest])]);
}

export function replaceField(document: unknown, [step, ...rest]: Path, value: unknown): unknown {
  if (step === undefined) return value;
  const copy = structuredClone(document) as Record<string | number, unknown>;
  copy[step] = replaceField(copy[step], rest, value);
  return copy;
}

/** A Marathon of this version that runs nothing, and accepts every request. */
function createTarget(version: string): Destination {
  const accept = async () => ({ deploymentId: 'a', version: '' });
  const marathon = {
    ...emptyState,
    info: async () => ({ version, marathon_config: { features: ['secrets'], mesos_role: 'marathon' } }),
    apps: async () => [],
    appsWithTasks: async () => [],
    deployments: async () => [],
    pods: async () => [],
    tasks: async () => [],
    group: async (id: string) => ({ id, apps: [], pods: [], groups: [] }),
    ...{ putApp: accept, putApps: accept, putPod: accept, putGroup: accept },
  };
  const ownDeployments = { begin() {}, end() {}, leave() {} };
  return buildDestination({ name: 'test', url: 'http://localhost', marathon, ownDeployments });
}

const createConfig = (patches: Patch[]) => applyDefaults({ nodes: 1, patches }, 'test');

function createCluster(patches: Patch[]): Destination {
  const config = createConfig(patches);
  const cluster = {
    record: { name: 'test', config },
    plan: makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'embedded' }),
    runtime: fakeRuntime(),
  };
  const readLocalSettings = async () => ({ patches, apps: [] });
  return buildDestination({ ...createTarget('1.11.0'), cluster, readLocalSettings });
}

export const fileName = 'marathon.json';

/** The definition is both an object, and the content of `fileName` in the context's folder. */
type Reader = (context: OperationContext, input: { definition: Json; patches: Patch[] }) => Promise<unknown>;

const pathsIn = ({ cwd }: OperationContext) => [join(cwd, fileName)];
const withoutWaiting = { timeoutSeconds: 1, wait: false, force: true };

async function deployFile(context: OperationContext, destination: Destination): Promise<unknown> {
  const image = { build: 'never' } as const;
  const { definitions } = await planDeployment(context, destination, { paths: pathsIn(context), image });
  return deployDefinitions(context, createTarget('1.11.0'), buildRequest(definitions), withoutWaiting);
}

export const readers: Record<string, Reader> = {
  deploy: (context, { patches }) => deployFile(context, createCluster(patches)),
  'deploy to a Marathon with other rules': (context) => deployFile(context, createTarget('1.5.0')),
  async up(context, { patches }) {
    const project = await loadProject(context, createConfig(patches), { apps: pathsIn(context), containers: true });
    const { definitions } = await project.fillIn({ name: 'test', nodes: 1 });
    await checkDefinitions(context, createCluster(patches), definitions);
  },
  async 'the library'(context, { definition, patches }) {
    const patch = (document: Json) => patchObjects(context, document, { patches, apps: [] }, { cluster: {} });
    const definitions = [loadDefinitionObjects(() => {}, definition, true, patch)];
    await checkDefinitions(context, createCluster(patches), definitions);
    await deployDefinitions(context, createTarget('1.11.0'), buildRequest(definitions), withoutWaiting);
  },
  'init --from': (context, { patches }) => proposeConfigForFiles(context, pathsIn(context), createConfig(patches)),
  'init --from --build': async (context, { patches }) =>
    proposeConfigForSearch(context, await searchRepository(context.cwd, [fileName], true), createConfig(patches)),
  async 'generate kubernetes'(context) {
    const options = { cluster: { name: 'test', nodes: 1 }, containers: true, image: () => 'web:1', lenient: true };
    const { definitions } = await loadDefinitions(context, { ...options, paths: pathsIn(context) });
    const completed = await completeDefinitions(definitions);
    toKubernetes(completed.definitions, completed.warnings);
  },
};

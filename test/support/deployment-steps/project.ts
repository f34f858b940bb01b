// Draws a project in a git repository, and changes it as a developer does between deployments.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { createContainerCheck, createHealthChecks } from '../../integration/health-checks.ts';
import { createPicker, gitEnv, type Picker } from '../repository-steps.ts';

/** Where an app's code comes from. Each source is a folder of this name, with the files `apps.json` and `code`. */
export type Source = 'folder' | 'image';

export interface Project {
  folder: string;
  seed: number;
  sources: readonly Source[];
  /** The definition files. */
  files: string[];
  groupId: string;
  pick: Picker;
  git(...args: string[]): string;
}

/** The fields of an app, pod or group that the steps read or change. */
export interface Definition {
  id: string;
  apps?: Definition[];
  instances?: number;
  scaling?: { instances: number };
  env?: { A: string };
  environment?: { A: string };
  upgradeStrategy?: { minimumHealthCapacity: number };
}

export interface Settings {
  isPod: boolean;
  instances: number;
  /** The value of the variable `A`. */
  variable: string;
  /** Marathon changes this field without new tasks. */
  healthCapacity: number | undefined;
}

export interface Desired extends Settings {
  id: string;
  file: string;
  source: Source | undefined;
}

/** Marathon refuses any other role than its own in a group that doesn't enforce it. */
export const clusterSettings = {
  network: { allowed: 'all' },
  nodes: 1,
  samples: false,
  components: { marathon: { flags: { mesos_role: 'prod' } } },
};

export const groupFile = 'definitions/group.json';
/** The values are few, so that earlier states recur. */
export const values = ['one', 'two', 'six'];
const memberNames = ['api', 'db', 'worker'];
const sleep = 'exec sleep 1000';
const resources = { cpus: 0.01, mem: 32 };

function defineApp(id: string, fields: object = {}) {
  const upgradeStrategy = { minimumHealthCapacity: 0, maximumOverCapacity: 0 };
  const fixed = { cmd: sleep, ...resources, portDefinitions: [], healthChecks: createHealthChecks() };
  return { id, ...fixed, instances: 1, env: { A: 'one' }, upgradeStrategy, ...fields };
}

function definePod(id: string, { cmd = sleep } = {}) {
  const containers = [
    { name: 'main', resources, exec: { command: { shell: cmd } }, healthCheck: createContainerCheck() },
  ];
  return { id, containers, scaling: { kind: 'fixed', instances: 1 }, environment: { A: 'one' } };
}

function defineMember(name: string): Definition {
  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }];
  return defineApp(name, name === 'db' ? { role: 'prod', container: { type: 'MESOS', volumes } } : {});
}

/** Commits a random project in `folder`. The app of each source has the source's name as its id. */
export function drawProject(folder: string, seed: number, sources: readonly Source[], job?: string): Project {
  // Without the hash, neighbouring seeds would begin with the same draws.
  const pick = createPicker(createHash('sha256').update(String(seed)).digest().readInt32BE());
  // Most of these ids end like a route of Marathon.
  const groupId = pick(['/prod/apps', '/prod/apps', '/prod/pods', '/prod']);
  const definitions: Record<string, object> = {
    'definitions/list.json': [defineApp('/web', { instances: pick([1, 2]) }), pick([defineApp, definePod])('/cache')],
    [groupFile]: { id: groupId, apps: memberNames.slice(0, pick([2, 3])).map(defineMember) },
    ...pick([{}, { 'definitions/pod.json': definePod('/pod') }]),
  };
  const sourceApps = {
    folder: pick([defineApp, defineApp, definePod])('/folder', { cmd: `cd {{folder}} && ${sleep}` }),
    image: defineApp('/image', { container: { type: 'DOCKER', docker: { image: '{{image}}' } } }),
  };
  for (const source of sources)
    definitions[`${source}/apps.json`] = pick([
      sourceApps[source],
      [sourceApps[source], defineApp(`/beside-${source}`)],
    ]);
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', folder, ...args], { env: gitEnv, encoding: 'utf8', stdio: 'pipe' }).trim();
  const project = { folder, seed, sources, files: Object.keys(definitions), groupId, pick, git };
  const contents = {
    ...definitions,
    ...Object.fromEntries(listTextFiles(project).map((file) => [file, 'one'])),
    'image/Dockerfile': 'FROM scratch\nCOPY code /\n',
    'devcluster.yml': {
      ...clusterSettings,
      apps: project.files,
      ...(job && { prepare: [{ app: '/web', run: job, onSave: true }] }),
    },
  };
  for (const [file, content] of Object.entries(contents)) writeFile(project, file, content);
  git('init', '-q', '-b', 'main');
  commit(project);
  git('branch', 'feature');
  return project;
}

function listTextFiles({ sources }: Project): string[] {
  return ['README', 'definitions/README', ...sources.map((source) => `${source}/code`)];
}

export function readFile({ folder }: Project, file: string): string {
  return readFileSync(join(folder, file), 'utf8');
}

export function writeFile({ folder }: Project, file: string, content: string | object): void {
  mkdirSync(dirname(join(folder, file)), { recursive: true });
  writeFileSync(join(folder, file), typeof content === 'string' ? content : JSON.stringify(content));
}

function listDefinitions(document: Definition | Definition[]): Definition[] {
  return [document].flat().flatMap((each) => each.apps ?? each);
}

export function readSettings({ scaling, instances, env, environment, upgradeStrategy }: Definition): Settings {
  return {
    isPod: scaling !== undefined,
    instances: scaling?.instances ?? instances!,
    variable: (env ?? environment)!.A,
    healthCapacity: upgradeStrategy?.minimumHealthCapacity,
  };
}

/** Reads the apps and pods that the working tree defines now. */
export function readDesired(project: Project): Desired[] {
  return project.files.flatMap((file) =>
    listDefinitions(JSON.parse(readFile(project, file))).map((definition) => ({
      ...readSettings(definition),
      id: posix.resolve(project.groupId, definition.id),
      file,
      source: project.sources.find((source) => definition.id === `/${source}`),
    })),
  );
}

function pickOther<T>({ pick }: Project, items: readonly T[], present: T): T {
  return pick(items.filter((item) => item !== present));
}

// Each of the following steps returns its description.

export function editDefinition(
  project: Project,
  field: 'variable' | 'instances' | 'strategy',
  file = project.pick(project.files),
): string {
  const document = JSON.parse(readFile(project, file));
  const definition = project.pick(listDefinitions(document));
  const { variable, instances, healthCapacity } = readSettings(definition);
  const assign = (owner: object, fields: object) => {
    Object.assign(owner, fields);
    writeFile(project, file, document);
    return `set ${JSON.stringify(fields)} for ${definition.id} in ${file}`;
  };
  if (field === 'variable')
    return assign((definition.env ?? definition.environment)!, { A: pickOther(project, values, variable) });
  if (field === 'strategy' && definition.upgradeStrategy)
    return assign(definition.upgradeStrategy, { minimumHealthCapacity: pickOther(project, [0, 0.5], healthCapacity) });
  return assign(definition.scaling ?? definition, { instances: pickOther(project, [1, 2, 3], instances) });
}

export function editText(project: Project, file = project.pick(listTextFiles(project))): string {
  const text = pickOther(project, values, readFile(project, file));
  writeFile(project, file, text);
  return `write '${text}' to ${file}`;
}

/** The group's first member always stays. */
export function toggleMember(project: Project): string {
  const { id, apps }: Required<Definition> = JSON.parse(readFile(project, groupFile));
  const name = project.pick(memberNames.slice(1));
  const others = apps.filter((app) => app.id !== name);
  const isMember = others.length < apps.length;
  writeFile(project, groupFile, { id, apps: isMember ? others : [...apps, defineMember(name)] });
  return isMember ? `drop ${name} from ${id}` : `add ${name} to ${id}`;
}

export function commit({ git }: Project): string {
  git('add', '-A');
  git('commit', '-q', '--allow-empty', '-m', 'Change');
  return 'commit';
}

export function discardEdits({ git }: Project, path = '.'): string {
  git('checkout', '-q', '--', path);
  return `discard the edits of ${path}`;
}

export function switchBranch(project: Project): string {
  const branch = pickOther(project, ['main', 'feature'], project.git('branch', '--show-current'));
  const args = ['checkout', project.pick(['--force', '-B']), branch];
  project.git(...args);
  return `git ${args.join(' ')}`;
}

// Converts an app, or one container of a pod, to a Kubernetes container.
import type { PodContainer, PodDefinition } from '../../protocols/marathon/pods.ts';
import type { AppDefinition, ResourceLimit } from '../../protocols/marathon/types.ts';
import type { Addresses } from './addresses.ts';
import { commandOf, type Launcher } from './command.ts';
import { merge, ownVariables, sayUnset, type Variable, variablesOfApp, variablesOfContainer } from './environment.ts';
import { sayFetched } from './fetched.ts';
import { type Mount, places, type Say, sandbox } from './manifest.ts';
import { imageInRegistry, isUnbuilt, unbuiltImage } from './names.ts';
import { byProtocol, type Port } from './ports.ts';
import { probesOfApp, probesOfContainer } from './probes.ts';
import { userOf } from './users.ts';
import { isMounted, isSandboxFolder, mountsOf } from './volumes.ts';

/** A container in the terms of Kubernetes. */
export type Container = Readonly<Record<string, unknown>> & { readonly image: string };

/** The context in which one app or pod is converted. */
export interface Scene {
  readonly name: string;
  /** The ports of each container. */
  readonly ports: readonly (readonly Port[])[];
  /** The definition's commands, variables and checks as one text, which is searched for uses of variables. */
  readonly text: string;
  readonly keepsData: boolean;
  readonly addresses: Addresses;
  readonly say: Say;
}

/** What the containers of apps and pods have in common. */
interface Parts {
  name: string;
  image: string;
  pullAlways: boolean;
  command: Record<string, unknown>;
  env: readonly Variable[];
  ports: readonly Port[];
  resources: Record<string, unknown>;
  probes: Record<string, unknown>;
  mounts: readonly Mount[];
  security: Record<string, unknown>;
  tty: boolean;
  launcher: Launcher;
}

function containerOf(parts: Parts): Container {
  const { name, image, command, env, ports, resources, probes, mounts, security } = parts;
  const listed = ports.flatMap((port) =>
    byProtocol(port, (own, protocol) => ({
      name: own,
      containerPort: port.number,
      ...(protocol === 'TCP' ? {} : { protocol }),
    })),
  );
  return {
    name,
    image,
    ...(parts.pullAlways && { imagePullPolicy: 'Always' }),
    ...command,
    // An app without an image only starts in the sandbox if it has volumes there. Otherwise the new image's WORKDIR
    // applies.
    ...(!parts.launcher.hasImage &&
      mounts.some(({ mountPath }) => mountPath.startsWith(`${sandbox}/`)) && { workingDir: sandbox }),
    ...(env.length > 0 && { env }),
    ...(listed.length > 0 && { ports: listed }),
    resources,
    ...probes,
    ...(mounts.length > 0 && { volumeMounts: mounts }),
    ...(Object.keys(security).length > 0 && { securityContext: security }),
    ...(parts.tty && { tty: true }),
  };
}

interface Resources {
  readonly cpus: number;
  readonly mem: number;
  readonly disk: number;
  readonly gpus: number;
}

/**
 * Converts resources to requests and limits. CPUs only get a limit if the definition has one, because Mesos let
 * programs use idle CPUs.
 */
function resourcesOf(
  { cpus, mem, disk, gpus }: Resources,
  limits: { readonly cpus?: ResourceLimit; readonly mem?: ResourceLimit } = {},
): Record<string, unknown> {
  const cpu = (count: number) => (Number.isInteger(count) ? String(count) : `${Math.ceil(count * 1000)}m`);
  const mebibytes = (size: number) => `${Math.ceil(size)}Mi`;
  const most = limits.mem ?? mem;
  const requests = {
    ...(cpus > 0 && { cpu: cpu(cpus) }),
    ...(mem > 0 && { memory: mebibytes(mem) }),
    ...(disk > 0 && { 'ephemeral-storage': mebibytes(disk) }),
  };
  const limited = {
    ...(typeof limits.cpus === 'number' && { cpu: cpu(limits.cpus) }),
    ...(typeof most === 'number' && most > 0 && { memory: mebibytes(most) }),
    ...(gpus > 0 && { 'nvidia.com/gpu': gpus }),
  };
  return { requests, ...(Object.keys(limited).length > 0 && { limits: limited }) };
}

/**
 * Converts an app. If it has no image, a placeholder image is named after it.
 * @param scene its name also stands for an image that is still to be built
 */
export function containerOfApp(app: AppDefinition, mounts: readonly Mount[], scene: Scene): Container {
  const {
    name,
    ports: [ports = []],
    text,
    addresses,
    say,
  } = scene;
  const { args, cmd, container, env, secrets, user } = app;
  const docker = container?.docker;
  const image = docker ? imageInRegistry(docker.image) : unbuiltImage(name);
  sayImage(image, 0, say);
  if (!docker) sayFolder(cmd, say);
  if (container?.portMappings && /\$\{?PORT/.test(text))
    say(
      'env',
      "Variables such as $PORT0 had the host's port; now they have the container's.",
      ...places.container(0),
      'env',
    );
  sayFetched(
    'fetch',
    app.fetch.filter((each) => !isMounted(each, app)),
    docker !== undefined,
    say,
  );
  const launcher: Launcher = {
    kind: container?.type === 'DOCKER' ? 'docker' : 'command',
    hasImage: docker !== undefined,
  };
  const command = cmd === undefined ? { argv: args } : { shell: cmd };
  addresses.inText(cmd === undefined ? 'args' : 'cmd', cmd ?? args.join(' '), say);
  addresses.inText('healthChecks', app.healthChecks[0]?.command?.value ?? '', say);
  if (usesSandbox(text, cmd, launcher) || mounts.some(isSandboxFolder)) saySandbox(say);
  const variables = merge(variablesOfApp(app, ports, scene.keepsData), ownVariables(env, secrets, scene));
  sayUnset(text, variables, say);
  return containerOf({
    name: name.split('-').at(-1) ?? name,
    image,
    pullAlways: docker?.forcePullImage ?? false,
    command: commandOf(command, launcher, say),
    env: variables,
    ports,
    resources: resourcesOf(app, app.resourceLimits),
    probes: probesOfApp(app, ports, launcher, say),
    mounts,
    security: { ...(docker?.privileged && { privileged: true }), ...userOf(user, launcher, say) },
    tty: app.tty ?? false,
    launcher,
  });
}

export function containerOfPod(pod: PodDefinition, index: number, scene: Scene): Container {
  const { ports, addresses, say } = scene;
  const container = pod.containers[index] as PodContainer;
  const { name, image, exec, environment, artifacts = [] } = container;
  const own = ports[index] ?? [];
  const imageName = image ? imageInRegistry(image.id) : unbuiltImage(`${pod.id}-${name}`);
  sayImage(imageName, index, say);
  sayFetched('containers.artifacts', artifacts, image !== undefined, say);
  const launcher: Launcher = {
    kind: pod.containers.length > 1 ? 'group' : 'nested',
    hasImage: image !== undefined,
    overridesEntrypoint: exec?.overrideEntrypoint ?? false,
  };
  const command = exec?.command ?? { argv: [] };
  const line = addresses.inText('containers.exec', 'shell' in command ? command.shell : command.argv.join(' '), say);
  addresses.inText('containers.healthCheck', JSON.stringify(container.healthCheck?.exec ?? ''), say);
  if (usesSandbox(scene.text, 'shell' in command ? line : undefined, launcher)) saySandbox(say);
  // In pods, Marathon's variables take precedence over the definition's own.
  const variables = merge(
    ownVariables({ ...pod.env, ...environment }, pod.secrets, scene),
    variablesOfContainer(pod, container, ports.flat(), scene.keepsData),
  );
  sayUnset(`${line} ${JSON.stringify(container.healthCheck)}`, variables, say);
  return containerOf({
    name,
    image: imageName,
    pullAlways: image?.forcePull ?? false,
    command: commandOf(command, launcher, say),
    env: variables,
    ports: own,
    resources: resourcesOf(container.resources, container.resourceLimits),
    probes: probesOfContainer(container.healthCheck, own, launcher, say),
    mounts: mountsOf(pod, index),
    security: userOf(container.user ?? pod.user, launcher, say),
    tty: container.tty ?? false,
    launcher,
  });
}

/**
 * Whether the program may write to its sandbox: the definition names the sandbox, or a compound shell command may start
 * there.
 */
function usesSandbox(text: string, shell: string | undefined, { kind, hasImage }: Launcher): boolean {
  if (text.includes('MESOS_SANDBOX') || text.includes(sandbox)) return true;
  return kind !== 'docker' && hasImage && /[;&|>\n]/.test(shell ?? '');
}

function saySandbox(say: Say): void {
  say(
    'sandbox',
    'Mesos gave each restart a new sandbox; now its files stay until the pod is replaced. If leftovers such as lock files would stop the program, remove them at its start.',
  );
}

function sayImage(image: string, index: number, say: Say): void {
  const text =
    'Build this image with the program, and say where it is: here, or under `images:` in kustomization.yaml.';
  if (isUnbuilt(image)) say('image', text, ...places.container(index), 'image');
}

/** Warns about a command such as `cd {{folder}} && exec npm start`, whose folder only existed on the Mesos node. */
function sayFolder(cmd: string | undefined, say: Say): void {
  const [, folder] = /\bcd\s+('\/[^']*'|"\/[^"]*"|\/[^\s;&|)]*)/.exec(cmd ?? '') ?? [];
  if (folder)
    say(
      'cmd',
      `${folder} is a folder of the Mesos node: replace it with the one in the image.`,
      ...places.container(0),
      'command',
    );
}

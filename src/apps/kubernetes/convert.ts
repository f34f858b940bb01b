// Converts Marathon definitions to Kubernetes manifests. This file assembles each workload from the parts that the
// other files of this folder convert.
import type { PodDefinition } from '../../protocols/marathon/pods.ts';
import type { AppDefinition } from '../../protocols/marathon/types.ts';
import { addressesOf } from './addresses.ts';
import { type Container, containerOfApp, containerOfPod, type Scene } from './container.ts';
import { annotationsOf, headlessServiceOf, serviceOf } from './exposure.ts';
import { loginsOf } from './fetched.ts';
import { ingressOf } from './ingress.ts';
import { type Converted, type Manifest, type PlacedRemark, places, type Say, type Storage } from './manifest.ts';
import { headlessName, nameOf, refuseSameNames, secretKey } from './names.ts';
import { placementOf } from './placement.ts';
import { portsOfApp, portsOfPod, sayPorts } from './ports.ts';
import { sayRest } from './rest.ts';
import { endingOf, rollingUpdate } from './upgrade.ts';
import { volumeOwnerOf } from './users.ts';
import { volumesOfApp, volumesOfPod } from './volumes.ts';

type Definition = AppDefinition | PodDefinition;

const isPod = (definition: Definition): definition is PodDefinition => 'containers' in definition;

/**
 * Converts apps and pods, which must have all of Marathon's defaults filled in. Whatever has no counterpart in
 * Kubernetes becomes a warning.
 * @throws DevclusterError usage / SAME_NAME
 */
export function toKubernetes(definitions: readonly Definition[]): Converted[] {
  refuseSameNames(definitions.map(({ id }) => id));
  const texts = definitions.map(textOf);
  const ports = definitions.map((each, i) =>
    isPod(each) ? portsOfPod(each.containers) : [portsOfApp(each, texts[i] ?? '')],
  );
  const names = definitions.map(({ id }) => nameOf(id));
  const exposed = definitions.map((each, i) => {
    const name = nameOf(each.id);
    return {
      id: each.id,
      name,
      ports: ports[i]?.flat() ?? [],
      headless: keepsData(each) ? headlessName(name, names) : undefined,
    };
  });
  const addressesFor = addressesOf(exposed);
  return definitions.map((each, i) =>
    convert(each, exposed[i]?.headless, {
      ports: ports[i] ?? [],
      text: texts[i] ?? '',
      keepsData: keepsData(each),
      addresses: addressesFor(each.id),
    }),
  );
}

function keepsData(definition: Definition): boolean {
  const volumes = isPod(definition) ? definition.volumes : (definition.container?.volumes ?? []);
  return volumes.some((volume) => 'persistent' in volume);
}

/** Joins the fields in which a definition may use variables into one searchable text. */
function textOf(definition: Definition): string {
  if (isPod(definition)) return JSON.stringify([definition.env, definition.containers]);
  const { cmd, args, env, healthChecks, check } = definition;
  return JSON.stringify([cmd, args, env, healthChecks.map(({ command }) => command), check?.exec]);
}

/** @param headless the name of the headless Service, if the workload becomes a StatefulSet */
function convert(
  definition: Definition,
  headless: string | undefined,
  surroundings: Omit<Scene, 'name' | 'say'>,
): Converted {
  const { id, instances, constraints, labels, upgradeStrategy } = definition;
  const name = nameOf(id);
  const own = { app: name };
  const ports = surroundings.ports.flat();
  const remarks: PlacedRemark[] = [];
  const say: Say = (field, words, ...at) => {
    const text = words.replace(/\s+/g, ' ');
    if (!remarks.some((each) => each.field === field && each.text === text)) remarks.push({ app: id, field, text, at });
  };
  const { storage, containers, graceSeconds } = partsOf(definition, { ...surroundings, name, say });
  const claims = storage.filter((each) => each.kind === 'claim');
  if (claims.length > 0 && (upgradeStrategy.minimumHealthCapacity !== 0.5 || upgradeStrategy.maximumOverCapacity !== 0))
    say(
      'upgradeStrategy',
      `Instances that keep data get a rolling update, one at a time. It was ${JSON.stringify(upgradeStrategy)}.`,
    );
  if (headless)
    say(
      'StatefulSet',
      `Each instance is ${name}-N.${headless}. If \`kubectl apply\` refuses to update it, first run \`kubectl delete statefulset ${name}\`, which stops its pods and keeps their claims.`,
    );
  // A Deployment starts a replacement without waiting for the old pod to stop.
  if (graceSeconds === undefined && headless)
    say(
      'taskKillGracePeriodSeconds',
      'A program that ignores SIGTERM is now killed after 30 s, not a few, and its replacement waits for that: set terminationGracePeriodSeconds to shorten that.',
    );
  sayPorts(definition, ports, surroundings.text, say);
  sayRest(definition, say);
  const ending = endingOf(graceSeconds, ports.length > 0);
  const pod = {
    ...placementOf(constraints, own, claims.length > 0, say),
    ...ending.pod,
    ...(claims.length > 0 && volumeOwnerOf(usersOf(definition), say)),
    ...pullSecretsOf(definition, say),
    // Variables such as REDIS_PORT, which Kubernetes sets for each Service, mean something else to many programs.
    enableServiceLinks: false,
    containers: containers.map((container) => ({ ...container, ...ending.container })),
    ...volumesIn(storage),
  };
  const metadata = { name, labels: own, ...annotationsOf(labels, say) };
  const spec = { replicas: instances, selector: { matchLabels: own } };
  const template = { metadata: { labels: own }, spec: pod };
  const workload: Manifest =
    claims.length > 0
      ? {
          apiVersion: 'apps/v1',
          kind: 'StatefulSet',
          metadata,
          spec: {
            ...spec,
            serviceName: headless,
            podManagementPolicy: 'Parallel',
            template,
            volumeClaimTemplates: claims.map(claimTemplate),
          },
        }
      : {
          apiVersion: 'apps/v1',
          kind: 'Deployment',
          metadata,
          spec: { ...spec, strategy: { rollingUpdate: rollingUpdate(instances, upgradeStrategy) }, template },
        };
  const manifests = [
    workload,
    ...serviceOf(name, own, ports),
    ...(headless ? [headlessServiceOf(headless, own)] : []),
    ...ingressOf({ name, labels: own }, labels, ports, say),
  ];
  return { id, images: containers.map(({ image }) => image), manifests, remarks };
}

const usersOf = (definition: Definition) =>
  isPod(definition) ? definition.containers.map(({ user }) => user ?? definition.user) : [definition.user];

interface Parts {
  storage: readonly Storage[];
  containers: readonly Container[];
  graceSeconds: number | undefined;
}

/** Converts the parts that apps and pods define in different fields. */
function partsOf(definition: Definition, scene: Scene): Parts {
  const { say } = scene;
  if (isPod(definition)) {
    const containers = definition.containers.map((_, index) => containerOfPod(definition, index, scene));
    const grace = definition.containers.flatMap(({ lifecycle }) => lifecycle?.killGracePeriodSeconds ?? []);
    return {
      storage: volumesOfPod(definition, say),
      containers,
      graceSeconds: grace.length > 0 ? Math.max(...grace) : undefined,
    };
  }
  const { storage, mounts } = volumesOfApp(definition, say);
  const container = containerOfApp(definition, mounts, scene);
  return { storage, containers: [container], graceSeconds: definition.taskKillGracePeriodSeconds };
}

function volumesIn(storage: readonly Storage[]): { volumes?: object[] } {
  const volumes = storage.flatMap((each) => (each.kind === 'volume' ? [{ name: each.name, ...each.source }] : []));
  return volumes.length > 0 ? { volumes } : {};
}

function claimTemplate({ name, size }: Extract<Storage, { kind: 'claim' }>): object {
  const resources = { requests: { storage: `${size}Mi` } };
  return { metadata: { name }, spec: { accessModes: ['ReadWriteOnce'], resources } };
}

/**
 * Returns the `imagePullSecrets`, and tells the user how to create all secrets, because their values aren't known here.
 */
function pullSecretsOf(definition: Definition, say: Say): { imagePullSecrets?: { name: string }[] } {
  const create = (name: string) =>
    `Create the login for the registry: kubectl create secret docker-registry ${name} --docker-server=… --docker-username=… --docker-password=…`;
  const named = isPod(definition)
    ? definition.containers.flatMap(({ image }) => image?.pullConfig?.secret ?? [])
    : [definition.container?.docker?.pullConfig?.secret ?? []].flat();
  const names = named.map((secret) => secretKey(definition.secrets[secret]?.source ?? secret).name);
  const logins = isPod(definition)
    ? definition.containers.flatMap(({ artifacts = [], image }) => loginsOf(artifacts, image !== undefined))
    : loginsOf(definition.fetch, definition.container?.docker !== undefined);
  if (logins.length > 0) names.push('registry');
  const distinct = [...new Set(names)];
  for (const name of distinct) say('imagePullSecrets', create(name), ...places.pod, 'imagePullSecrets');
  for (const [secret, { source }] of Object.entries(definition.secrets)) {
    const { name, key } = secretKey(source);
    if (!named.includes(secret))
      say('secrets', `Create '${source}': kubectl create secret generic ${name} --from-literal=${key}=…`);
  }
  return distinct.length > 0 ? { imagePullSecrets: distinct.map((name) => ({ name })) } : {};
}

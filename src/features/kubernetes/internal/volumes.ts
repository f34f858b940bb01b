// Converts Marathon's volumes, and the Mesos sandbox, to Kubernetes volumes, claims and mounts.
import { posix } from 'node:path';
import { fetchedAs } from '#protocols/marathon/artifacts';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition, AppVolume, Artifact, PersistentVolume } from '#protocols/marathon/types';
import { quoteShellWord } from '#support/processes/shell-quoting';
import { maskSecrets } from '#support/secrets/mask';
import { secretKey, toKubernetesName } from '../names.ts';
import { isArchive } from './fetched.ts';
import { type Mount, type ReportWarning, type Storage, sandbox } from './manifest.ts';

interface ConvertedVolumes {
  readonly storage: Storage[];
  readonly mounts: Mount[];
}

const inSandbox = (path: string) => (path.startsWith('/') ? path : posix.join(sandbox, path));
const readOnly = (mode: string | undefined) => (mode === 'RO' ? { readOnly: true as const } : {});

const toVolume = (name: string, source: Record<string, unknown>): Storage => ({ kind: 'volume', name, source });
const emptyFolder = (name: string) => toVolume(name, { emptyDir: {} });

/** Each container gets a sandbox volume. Its name can't clash, because other names never have two hyphens in a row. */
const sandboxOf = (index: number): Mount => ({ name: `sandbox--${index}`, mountPath: sandbox });

/** Whether the mount exposes a folder of the sandbox at another path. */
export const isSandboxFolder = ({ name, mountPath }: Mount) => name === sandboxOf(0).name && mountPath !== sandbox;

/** Converts an app's volumes to mounts and the storage behind them. */
export function volumesOfApp(app: AppDefinition, warn: ReportWarning): ConvertedVolumes {
  const volumes = app.container?.volumes ?? [];
  const names = namesOf(volumes);
  const sandboxMount = sandboxOf(0);
  const result: ConvertedVolumes = { storage: [emptyFolder(sandboxMount.name)], mounts: [sandboxMount] };
  for (const volume of volumes) {
    const mountPath = inSandbox(volume.containerPath);
    // Kubernetes allows one mount at a path. A persistent volume replaces an earlier mount; any other is left out.
    const earlierIndex = result.mounts.findIndex((other) => other.mountPath === mountPath);
    if (earlierIndex >= 0 && !('persistent' in volume)) {
      warn('container.volumes', `A second volume at ${mountPath} is left out.`);
      continue;
    }
    const name = names.get(volume) ?? '';
    const converted =
      'hostPath' in volume && !volume.hostPath.startsWith('/')
        ? fromSandbox(app, volume, names, warn)
        : storageOf(name, volume, app.secrets, warn);
    if (converted?.storage) result.storage.push(converted.storage);
    if (earlierIndex >= 0) result.mounts.splice(earlierIndex, 1);
    if (converted) result.mounts.push({ name, mountPath, ...converted.mount });
  }
  return result;
}

/** Names the volumes. Kubernetes finds existing claims by these names, so they must not change between releases. */
function namesOf(volumes: readonly AppVolume[]): Map<AppVolume, string> {
  const names = new Map<AppVolume, string>();
  const paths = new Set<string>();
  for (const volume of volumes) {
    // A `hostPath` that names a persistent volume mounts that volume's claim, so it needs no name of its own.
    const isMountedPersistentVolume = (other: AppVolume) =>
      'persistent' in other && 'hostPath' in volume && other.containerPath === volume.hostPath;
    if (volumes.some(isMountedPersistentVolume)) continue;
    const folder = toKubernetesName(volume.containerPath.split('/').findLast(Boolean) ?? 'volume');
    const path = inSandbox(volume.containerPath);
    if (paths.has(path) && !('persistent' in volume)) continue;
    paths.add(path);
    const taken = [...names.values()];
    let name = folder;
    for (let number = names.size; taken.includes(name); number++) name = `${folder}-${number}`;
    names.set(volume, name);
  }
  return names;
}

/** Whether the fetched file is a single file that a volume mounts. */
export function isMounted(file: Artifact, { container }: AppDefinition): boolean {
  const mounts = (volume: AppVolume) =>
    'hostPath' in volume && inSandbox(volume.hostPath) === inSandbox(fetchedAs(file));
  return !isArchive(file) && (container?.volumes.some(mounts) ?? false);
}

/** A relative `hostPath` is in the sandbox: a persistent volume, something fetched, or a new folder. */
function fromSandbox(
  app: AppDefinition,
  volume: Extract<AppVolume, { hostPath: string }>,
  names: ReadonlyMap<AppVolume, string>,
  warn: ReportWarning,
): { storage?: Storage; mount: Partial<Mount> } | undefined {
  const path = posix.join(sandbox, volume.hostPath);
  const mountIn = (name: string, folder: string) => {
    const subPath = posix.relative(folder, path);
    if (subPath.split('/')[0] === '..') return undefined;
    return { mount: { name, ...(subPath !== '' && { subPath }), ...readOnly(volume.mode) } };
  };
  for (const [other, name] of names) {
    const inClaim = 'persistent' in other && mountIn(name, inSandbox(other.containerPath));
    if (inClaim) return inClaim;
  }
  const file = app.fetch.find((each) => inSandbox(fetchedAs(each)) === path);
  if (file) {
    const name = names.get(volume) ?? '';
    const configMap = { name: `${toKubernetesName(app.id)}-${name}`, ...(file.executable && { defaultMode: 0o755 }) };
    warn(
      'container.volumes',
      `${volume.containerPath} was fetched, and is read-only now. Download ${maskSecrets(file.uri)}, and run: kubectl create configmap ${configMap.name} --from-file=file=${quoteShellWord(posix.basename(path))}`,
    );
    return { storage: toVolume(name, { configMap }), mount: { subPath: 'file', readOnly: true } };
  }
  const mayBeFetched = app.fetch.some((each) => isArchive(each) || inSandbox(fetchedAs(each)).startsWith(`${path}/`));
  const folder = mayBeFetched ? undefined : mountIn(sandboxOf(0).name, sandbox);
  if (!folder)
    warn(
      'container.volumes',
      `${volume.hostPath} is not mounted, since it would be empty: put its files into the image, at ${volume.containerPath}.`,
    );
  return folder;
}

function storageOf(
  name: string,
  volume: AppVolume,
  secrets: AppDefinition['secrets'],
  warn: ReportWarning,
): { storage: Storage; mount?: Partial<Mount> } {
  if ('persistent' in volume) return { storage: claim(name, volume.persistent, warn), mount: readOnly(volume.mode) };
  if ('secret' in volume) {
    const { name: secretName, key } = secretKey(volume.secret, secrets);
    return { storage: toVolume(name, { secret: { secretName } }), mount: { subPath: key, readOnly: true } };
  }
  if ('external' in volume) {
    const claimName = toKubernetesName(volume.external.name ?? name);
    warn(
      'container.volumes',
      `The external volume ${JSON.stringify(maskSecrets(volume.external))} became the claim '${claimName}': create it, with a storage class that has the data.`,
    );
    return { storage: toVolume(name, { persistentVolumeClaim: { claimName } }), mount: readOnly(volume.mode) };
  }
  return { storage: hostFolder(name, volume.hostPath, warn), mount: readOnly(volume.mode) };
}

function hostFolder(name: string, path: string, warn: ReportWarning): Storage {
  if (!path.startsWith('/')) return emptyFolder(name);
  warn(
    'container.volumes',
    `${path} is read from the node where the pod runs: it must be there on each. Programs belong in the image, data in a claim.`,
  );
  return toVolume(name, { hostPath: { path } });
}

function claim(name: string, persistent: PersistentVolume['persistent'], warn: ReportWarning): Storage {
  const { size, type = 'root', maxSize, profileName, constraints = [] } = persistent;
  const diskRequirements = {
    ...(type === 'root' ? {} : { type }),
    maxSize,
    profileName,
    ...(constraints.length > 0 && { constraints }),
  };
  if (Object.values(diskRequirements).some((requirement) => requirement !== undefined))
    warn(
      'container.volumes',
      `Which disk to use (${JSON.stringify(diskRequirements)}) is now said by the claim's storageClassName.`,
    );
  warn('container.volumes', 'The volume begins empty: copy the data before you switch over.');
  return { kind: 'claim', name, size };
}

/** The volumes of a pod, which its containers mount by name. */
export function volumesOfPod({ containers, volumes, secrets }: PodDefinition, warn: ReportWarning): Storage[] {
  const shared = volumes.map((volume): Storage => {
    const name = toKubernetesName(volume.name);
    if ('persistent' in volume) return claim(name, volume.persistent, warn);
    if ('secret' in volume) return toVolume(name, { secret: { secretName: secretKey(volume.secret, secrets).name } });
    return 'host' in volume ? hostFolder(name, volume.host, warn) : emptyFolder(name);
  });
  return [...containers.map((_, index) => emptyFolder(sandboxOf(index).name)), ...shared];
}

/** The mounts of the pod's container with this index. They include its sandbox, unless a volume is mounted there. */
export function mountsOfPodContainer({ containers, volumes, secrets }: PodDefinition, index: number): Mount[] {
  const mounts = (containers[index]?.volumeMounts ?? []).map(({ name, mountPath, readOnly: isReadOnly }) => {
    const volume = volumes.find((each) => each.name === name);
    const secret = volume && 'secret' in volume ? secretKey(volume.secret, secrets) : undefined;
    return {
      name: toKubernetesName(name),
      mountPath: inSandbox(mountPath),
      ...(secret && { subPath: secret.key }),
      ...(isReadOnly || secret ? { readOnly: true as const } : {}),
    };
  });
  return mounts.some(({ mountPath }) => mountPath === sandbox) ? mounts : [sandboxOf(index), ...mounts];
}

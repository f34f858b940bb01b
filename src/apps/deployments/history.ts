import type { MarathonClient } from '../../clients/marathon.ts';
import type { PodJson } from '../../protocols/marathon/pods.ts';
import { sourceLabels } from '../../protocols/marathon/source-labels.ts';
import type { AppInfo, AppJson } from '../../protocols/marathon/types.ts';
import { DevclusterError } from '../../support/errors.ts';
import { imagesOf } from '../definitions/definition.ts';
import { findPod, readApp } from '../find-pod.ts';
import { compareApp, type Difference } from './differences.ts';

/** A version of an app in Marathon's history. */
export interface AppVersion {
  version: string;
  current: boolean;
  /** The source's commit, if `deploy` has added it as a label. */
  commit?: string;
  branch?: string;
  instances: number;
  image?: string;
  /** The changes from the previous version; undefined for the oldest one shown. */
  differences?: Difference[];
}

/** The newest versions of an app, newest first. @throws DevclusterError notFound */
export async function appHistory(marathon: MarathonClient, id: string, limit: number): Promise<AppVersion[]> {
  const pod = await findPod(marathon, id);
  const current = pod ?? (await readApp(marathon, id));
  const versions = pod ? await marathon.podVersions(id) : await sortedVersions(marathon, id);
  const read = (version: string): Promise<AppJson | PodJson> =>
    pod ? marathon.podVersion(id, version) : marathon.version(id, version);
  // One more, to compare the oldest one with.
  const definitions = await Promise.all(versions.slice(0, limit + 1).map(read));
  return definitions.slice(0, limit).map((app, i) => {
    const before = definitions[i + 1];
    const [image] = imagesOf({ ...app });
    return {
      version: app.version,
      current: app.version === current.version,
      ...sourceOf(app),
      instances: 'scaling' in app ? app.scaling.instances : app.instances,
      ...(image === undefined ? {} : { image }),
      ...(before ? { differences: compareApp(before as AppInfo | PodJson, { ...app }).differences } : {}),
    };
  });
}

/**
 * The version to restore: the named one, the newest one of a commit, or the newest earlier one that differs from the
 * current one.
 * @param to a version, or the beginning of a commit's hash
 * @throws DevclusterError notFound
 */
export async function findVersion(marathon: MarathonClient, id: string, to: string | undefined): Promise<string> {
  const current = await readApp(marathon, id);
  const versions = await sortedVersions(marathon, id);
  if (to !== undefined && versions.includes(to)) return to;
  const earlier = versions.filter((version) => version < current.version);
  let withChanges: string | undefined;
  for (const version of to === undefined ? earlier : versions) {
    const app = await marathon.version(id, version);
    if (to === undefined) {
      if (
        compareApp(current, { ...app }).change !== 'none' ||
        compareApp(app as AppInfo, { ...current }).change !== 'none'
      )
        return version;
    } else if (to.length >= 4 && sourceOf(app).commit?.startsWith(to)) {
      // A commit means its own files, rather than uncommitted changes on top of it.
      if (!sourceOf(app).commit?.includes('-dirty') || to.includes('-dirty')) return version;
      withChanges ??= version;
    }
  }
  if (withChanges !== undefined) return withChanges;
  if (to === undefined)
    throw new DevclusterError(
      'notFound',
      'NO_EARLIER_VERSION',
      `${id} has no other version before ${current.version}`,
      {
        hint: 'There is nothing to go back to.',
      },
    );
  throw new DevclusterError('notFound', 'NO_SUCH_VERSION', `${id} has no version or commit ${to}`, {
    hint: `See \`devcluster history ${id}\`.`,
    details: { versions },
  });
}

async function sortedVersions(marathon: MarathonClient, id: string): Promise<string[]> {
  return (await marathon.versions(id)).sort().reverse();
}

function sourceOf({ labels }: Pick<AppJson | PodJson, 'labels'>): { commit?: string; branch?: string } {
  const { [sourceLabels.commit]: commit, [sourceLabels.branch]: branch } = labels ?? {};
  return { ...(commit ? { commit } : {}), ...(branch ? { branch } : {}) };
}

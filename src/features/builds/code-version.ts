// Answers "which code is this?" for a version of an app or pod. `deploy`, `diff`, `history`, `rollback` and the console
// share these pure functions.
import { findPinnedImageId, sourceLabels } from '#protocols/marathon/source-labels';
import { imagesOf, type WorkloadDefinition, type WorkloadFields } from '../definitions/shape.ts';

export interface ImageIdentity {
  /** The hash of the image's layers and settings, which decides whether tasks are replaced. */
  content: string;
  /** Docker's id, which leads to the image even after it has lost its name. */
  id: string;
  /** Whether its content has changed although its name hasn't. */
  isRebuilt?: boolean;
  /** Whether it was only named, and a build may give it other content. */
  isPending?: boolean | undefined;
}

/** Says that a version on the target names a tag, or may do so. */
export interface TargetUse {
  /** The contents that all such versions were deployed with. It is empty if they differ, or if their labels don't tell. */
  contents: readonly string[];
}

/** The images of one deployment, by name. An empty field is unknown, and an image without an id isn't pinned. */
export type BuiltImages = ReadonlyMap<string, ImageIdentity>;

/** The code that a version runs. A commit ends in `-dirty.<hash>` if there were uncommitted changes. */
export interface CodeVersion {
  /** The commits of the built images' sources or, if there are none, that of the definition's folder. */
  commits: string[];
  definitionCommit: string | undefined;
  branch: string | undefined;
  /** When `deploy` made the version. Scaling and rollbacks keep this time. */
  deployedAt: string | undefined;
  /** The content hashes of the built images. */
  contents: string[];
  /** The ids of the pinned images, by name. */
  imageIds: ReadonlyMap<string, string>;
}

const folderLabelNames: readonly string[] = (
  ['commit', 'branch', 'time', 'restarted', 'folder', 'files', 'checkout'] as const
).map((name) => sourceLabels[name]);

/** Matches the tag of a built image: its source's version in git, and any further hashes. */
const builtTag = /:([0-9a-f]{40,}(?:-dirty\.[0-9a-f]+)?)(?:-[0-9a-f]{12})*$/;

export function readCodeVersion(app: WorkloadFields): CodeVersion {
  const labels = app.labels ?? {};
  const definitionCommit = commitOf(app);
  const contents = labels[sourceLabels.image]?.split(' ') ?? [];
  const names = contents.length > 0 ? imagesOf(app) : [];
  const imageIds = new Map(
    names.flatMap((name) => {
      const id = findPinnedImageId(labels[sourceLabels.imageIds], name);
      return id === undefined ? [] : [[name, id] as const];
    }),
  );
  // A pod may also have a registry's image whose tag is a commit, which only the pins tell apart.
  const imageCommits = (imageIds.size > 0 ? [...imageIds.keys()] : names).flatMap(
    (name) => builtTag.exec(name)?.[1] ?? [],
  );
  return {
    commits: imageCommits.length > 0 || !definitionCommit ? [...new Set(imageCommits)] : [definitionCommit],
    definitionCommit,
    branch: labels[sourceLabels.branch],
    deployedAt: labels[sourceLabels.time],
    contents,
    imageIds,
  };
}

/** Lists the images of an app or pod that devcluster has built. Versions without pins are recognised by their tags. */
export function listBuiltImages(app: WorkloadFields): string[] {
  const { contents, imageIds } = readCodeVersion(app);
  if (contents.length === 0 || app.labels?.[sourceLabels.imageIds]) return [...imageIds.keys()];
  return imagesOf(app).filter((name) => builtTag.test(name));
}

/** Returns the commit of the definition's folder, whose files an app with `{{folder}}` runs. */
export function commitOf({ labels }: WorkloadFields): string | undefined {
  return labels?.[sourceLabels.commit];
}

/** Whether two versions were deployed from the same files. If one lacks the checkout's label, their commits decide. */
export function hasSameSource(a: WorkloadFields, b: WorkloadFields): boolean {
  const [first, second] = [a, b].map(({ labels }) => labels?.[sourceLabels.checkout]);
  return first && second ? first === second : commitOf(a) === commitOf(b);
}

export function splitGitVersion(version: string): { commit: string; isDirty: boolean } {
  const [commit = '', changes] = version.split('-dirty');
  return { commit, isDirty: changes !== undefined };
}

/** Shortens a commit label to `1a2b3c4`, or to `1a2b3c4-dirty.5d6e` if it has uncommitted changes. */
export function shortCommit(label: string): string {
  return label.replace(/^([0-9a-f]{7})[0-9a-f]*/, '$1').replace(/(-dirty\.[0-9a-f]{4})[0-9a-f]*$/, '$1');
}

/** Labels an app or pod with the contents and ids of the images that were built for it. */
export function labelImages(app: WorkloadDefinition, built: BuiltImages): WorkloadDefinition {
  const images = [...new Set(imagesOf(app))].map((name) => ({ name, ...built.get(name) }));
  const contents = [...new Set(images.flatMap(({ content }) => content || []))].join(' ');
  const pins = images.flatMap(({ name, id }) => (id ? `${name}=${id}` : [])).join(' ');
  // A definition that was copied from a running app must not bring that app's pins.
  if (!contents) return app.labels?.[sourceLabels.imageIds] ? withPinsOf(app, {}) : app;
  const labels = { [sourceLabels.image]: contents, ...(pins && { [sourceLabels.imageIds]: pins }) };
  return copyLabels(app, { labels }, [sourceLabels.image, sourceLabels.imageIds]);
}

/** Returns a copy of the app with the source labels of `other`. */
export const withSourceOf = (app: WorkloadDefinition, other: WorkloadFields): WorkloadDefinition =>
  copyLabels(app, other, Object.values(sourceLabels));

const withPinsOf = (app: WorkloadDefinition, other: WorkloadFields): WorkloadDefinition =>
  copyLabels(app, other, [sourceLabels.imageIds]);

function copyLabels(app: WorkloadDefinition, other: WorkloadFields, names: readonly string[]): WorkloadDefinition {
  const labels = { ...app.labels };
  for (const name of names) {
    delete labels[name];
    if (other.labels?.[name] !== undefined) labels[name] = other.labels[name];
  }
  return { ...app, labels };
}

/** Omits the labels about the source folder. The others describe the definition and its images, so they stay. */
export function omitSourceLabels({ labels }: WorkloadFields): Record<string, string> {
  return Object.fromEntries(Object.entries(labels ?? {}).filter(([name]) => !folderLabelNames.includes(name)));
}

/** Returns the labels by which stored versions are compared. Versions of earlier releases lack `devcluster.env`. */
export function selectComparedLabels(version: WorkloadFields): Record<string, string> {
  const { [sourceLabels.env]: _, ...labels } = omitSourceLabels(version);
  return labels;
}

/** Whether a changed field is a label that is no reason to replace tasks. {@link hasSameSource} compares the checkout's label. */
export function isIncidental({ path, after }: { path: string; after?: unknown }): boolean {
  const { commit, image, ...incidental } = sourceLabels;
  if (path !== `labels.${image}`) return Object.values(incidental).some((name) => path === `labels.${name}`);
  // `diff` builds no image, so its definition may lack the label.
  return after === undefined;
}

import type { AppInput, GroupInput } from '../../clients/marathon.ts';
import { isObject } from '../../protocols/marathon/definition/json-check.ts';
import { canonical } from '../../protocols/marathon/definition/path-id.ts';
import { sourceLabels } from '../../protocols/marathon/source-labels.ts';
import type { GitFacts } from '../source/git-facts.ts';
import { namesPathIn } from '../source/named-paths.ts';
import { type Definitions, imagesOf } from './definition.ts';

/** Adds the labels to every app and pod; labels in the definition take precedence. */
export function labelSource(definitions: Definitions, folder: string, git: GitFacts, now: Date): Definitions {
  const labels = {
    [sourceLabels.commit]: git.version,
    [sourceLabels.branch]: git.branch,
    [sourceLabels.time]: now.toISOString(),
  };
  return mapApps(definitions, (app) => {
    // Something else than a map is a mistake, which would vanish.
    if (!isObject(app.labels ?? {})) return app;
    const place = namesPathIn(folder, app) && { [sourceLabels.folder]: folder };
    return { ...app, labels: { ...labels, ...place, ...(app.labels as object | undefined) } };
  });
}

/**
 * Adds the label with the content of the image that was built for an app or pod.
 * @param built the contents of built images by their names
 */
export function labelImage(app: AppInput, built: ReadonlyMap<string, string>): AppInput {
  const content = imagesOf(app)
    .map((image) => built.get(image))
    .find(Boolean);
  if (!content) return app;
  return { ...app, labels: { ...(app.labels as object | undefined), [sourceLabels.image]: content } };
}

/** The app with the source labels of another one. */
export function withSourceOf(app: AppInput, other: { readonly labels?: Readonly<Record<string, string>> }): AppInput {
  const labels = { ...(app.labels as Record<string, unknown> | undefined) };
  for (const name of Object.values(sourceLabels)) {
    delete labels[name];
    if (other.labels?.[name] !== undefined) labels[name] = other.labels[name];
  }
  return { ...app, labels };
}

/** Changes every app and pod, including those in groups; `id` is as written, `fullId` as in Marathon. */
export function mapApps<D extends Definitions>(definitions: D, change: (app: AppInput, fullId: string) => AppInput): D {
  const inside = (apps: unknown, group: string) =>
    (apps as AppInput[]).map((app) => change(app, canonical(app.id, group)));
  const inGroup = (group: GroupInput, base: string): GroupInput => {
    const id = canonical(group.id, base);
    return {
      ...group,
      ...(group.apps ? { apps: inside(group.apps, id) } : {}),
      ...(group.pods ? { pods: inside(group.pods, id) } : {}),
      ...(group.groups ? { groups: (group.groups as GroupInput[]).map((child) => inGroup(child, id)) } : {}),
    };
  };
  return {
    ...definitions,
    apps: definitions.apps.map((app) => change(app, app.id)),
    groups: definitions.groups.map((group) => inGroup(group, '')),
  };
}

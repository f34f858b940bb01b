/**
 * Sorts apps topologically by their dependencies. An app depends on apps or on whole groups, and a group on groups. A
 * group has up to two nodes in the graph, one for its dependencies and one that depends on all its members, so that the
 * graph grows only linearly with the tree. Source: RootGroup.applicationDependencies and
 * DeploymentPlan.runSpecsGroupedByLongestPath of Marathon.
 */
import type { PathId } from '#protocols/marathon/types';
import { type Group, specsOf } from './tree.ts';

interface GraphNode {
  /** The id of the app or pod; absent for the nodes of a group. */
  readonly app?: PathId;
  readonly neededBy: GraphNode[];
  /** The number of dependencies that aren't sorted yet. */
  open: number;
  /** The number of apps on the longest path below. */
  below: number;
}

function buildGraph(root: Group): GraphNode[] {
  const nodes: GraphNode[] = [];
  const node = (app?: PathId): GraphNode => {
    const newNode: GraphNode = { ...(app !== undefined && { app }), neededBy: [], open: 0, below: 0 };
    nodes.push(newNode);
    return newNode;
  };
  const link = (from: GraphNode, to: GraphNode) => {
    to.neededBy.push(from);
    from.open++;
  };
  const apps = new Map<PathId, GraphNode>();
  /** For each group, the node that depends on all its members. */
  const groupNodes = new Map<PathId, GraphNode>();
  const dependencyEdges: [GraphNode, PathId][] = [];

  const visit = (group: Group, outerNeeds: GraphNode | undefined): GraphNode => {
    const membersNode = node();
    groupNodes.set(group.id, membersNode);
    let needs = outerNeeds;
    if (group.dependencies.length > 0) {
      needs = node();
      if (outerNeeds) link(needs, outerNeeds);
      for (const id of group.dependencies) dependencyEdges.push([needs, id]);
    }
    for (const app of specsOf(group)) {
      const appNode = node(app.id);
      apps.set(app.id, appNode);
      link(membersNode, appNode);
      if (needs) link(appNode, needs);
      for (const id of app.dependencies) dependencyEdges.push([appNode, id]);
    }
    for (const child of Object.values(group.groups)) link(membersNode, visit(child, needs));
    return membersNode;
  };
  visit(root, undefined);
  for (const [from, id] of dependencyEdges) {
    // A group can only depend on a group. An app depends on the app with that id or, if there is none, on the group.
    const to = (from.app === undefined ? undefined : apps.get(id)) ?? groupNodes.get(id);
    if (to) link(from, to);
  }
  return nodes;
}

/** Returns all apps if the tree has no dependencies at all, which saves building the graph. Otherwise undefined. */
function listIfIndependent(root: Group): PathId[] | undefined {
  const ids: PathId[] = [];
  const groups = [root];
  for (let group = groups.pop(); group; group = groups.pop()) {
    if (group.dependencies.length > 0) return undefined;
    for (const app of specsOf(group)) {
      if (app.dependencies.length > 0) return undefined;
      ids.push(app.id);
    }
    groups.push(...Object.values(group.groups));
  }
  return ids.sort();
}

function findLevels(root: Group): readonly (readonly PathId[])[] | undefined {
  const all = listIfIndependent(root);
  if (all) return [all];
  const nodes = buildGraph(root);
  const sorted = nodes.filter(({ open }) => open === 0);
  const levels: PathId[][] = [];
  for (let next = 0; next < sorted.length; next++) {
    const node = sorted[next] as GraphNode;
    if (node.app !== undefined) {
      const level = levels[node.below];
      if (level) level.push(node.app);
      else levels[node.below] = [node.app];
      node.below++;
    }
    for (const dependent of node.neededBy) {
      dependent.below = Math.max(dependent.below, node.below);
      if (--dependent.open === 0) sorted.push(dependent);
    }
  }
  return sorted.length === nodes.length ? levels.map((level) => level.sort()) : undefined;
}

/** Trees are immutable, so their levels are cached. Both the check for cycles and the planning need them. */
const levelsCache = new WeakMap<Group, { readonly levels: readonly (readonly PathId[])[] | undefined }>();

/**
 * Apps by the length of the longest dependency path below them, those without dependencies first; each list depends
 * only on earlier ones. Undefined if the graph has a cycle. Dependencies that don't exist are ignored.
 */
export function dependencyLevels(root: Group): readonly (readonly PathId[])[] | undefined {
  return levelsCache.getOrInsertComputed(root, () => ({ levels: findLevels(root) })).levels;
}

/**
 * The watches of clients. They belong to a connection of this server and end with it; clients set them again
 * (setWatches) after reconnecting.
 */
import { eventTypes, watcherTypes } from '#protocols/zookeeper/constants';
import type { SetWatches, SetWatches2 } from '#protocols/zookeeper/records';
import { parentZnodeOf } from '../state/paths.ts';
import type { Tree } from '../state/tree.ts';
import type { Change } from '../state/writes.ts';

export type WatchKind = 'data' | 'child' | 'persistent' | 'recursive';

/** As upstream, a persistent or recursive watch is a data watch and a child watch, and each can be removed alone. */
const childHalves = { persistent: 'persistentChild', recursive: 'recursiveChild' } as const;
type StoredKind = WatchKind | (typeof childHalves)[keyof typeof childHalves];

const dataKinds: readonly StoredKind[] = ['data', 'persistent', 'recursive'];
const childKinds: readonly StoredKind[] = ['child', 'persistentChild', 'recursiveChild'];
const kinds = [...dataKinds, ...childKinds];

/** The kinds of watches that one of `watcherTypes` covers. */
function kindsOf(type: number): readonly StoredKind[] {
  if (type === watcherTypes.children) return childKinds;
  return type === watcherTypes.data ? dataKinds : kinds;
}

/** The two halves of a watch count as one in the statistics. */
const countOf = (kind: StoredKind) => (kind === 'persistentChild' || kind === 'recursiveChild' ? 0 : 1);

/** @typeParam C a connection */
export class Watches<C> {
  size = 0;
  readonly byConnection = new Map<C, Map<StoredKind, Set<string>>>();
  private readonly byPath: Readonly<Record<StoredKind, Map<string, Set<C>>>> = {
    data: new Map(),
    child: new Map(),
    persistent: new Map(),
    recursive: new Map(),
    persistentChild: new Map(),
    recursiveChild: new Map(),
  };
  private readonly notify: (connection: C, type: number, path: string) => void;

  /** @param notify sends an event; `type` is one of `eventTypes` */
  constructor(notify: (connection: C, type: number, path: string) => void) {
    this.notify = notify;
  }

  /** The number of paths with any kind of watch. */
  get paths(): number {
    return new Set(kinds.flatMap((kind) => [...this.byPath[kind].keys()])).size;
  }

  add(kind: WatchKind, path: string, connection: C): void {
    this.addOne(kind, path, connection);
    if (kind === 'persistent' || kind === 'recursive') this.addOne(childHalves[kind], path, connection);
  }

  private addOne(kind: StoredKind, path: string, connection: C): void {
    let watchers = this.byPath[kind].get(path);
    if (!watchers) this.byPath[kind].set(path, (watchers = new Set()));
    if (watchers.has(connection)) return;
    watchers.add(connection);
    this.byConnection.getOrInsert(connection, new Map()).getOrInsert(kind, new Set()).add(path);
    this.size += countOf(kind);
  }

  /** Whether the connection has a watch of this type, as defined for `checkWatches` and `removeWatches`. */
  has(type: number, path: string, connection: C): boolean {
    const pathsByKind = this.byConnection.get(connection);
    return kindsOf(type).some((kind) => pathsByKind?.get(kind)?.has(path));
  }

  /** Removes the watches that `has` would find. */
  remove(type: number, path: string, connection: C): void {
    for (const kind of kindsOf(type)) this.removeOne(kind, path, connection);
  }

  removeAll(connection: C): void {
    for (const [kind, paths] of [...(this.byConnection.get(connection) ?? [])])
      for (const path of [...paths]) this.removeOne(kind, path, connection);
  }

  /** Sends events for a change of the tree, and removes the one-shot watches among them. */
  trigger({ type, path }: Change): void {
    if (this.byConnection.size === 0) return;
    const watchers = new Set<C>();
    this.collect(watchers, 'data', path);
    this.collect(watchers, 'persistent', path);
    this.collectRecursive(watchers, 'recursive', path);
    if (type === 'deleted') {
      this.collect(watchers, 'child', path);
      this.collect(watchers, 'persistentChild', path);
      this.collectRecursive(watchers, 'recursiveChild', path);
    }
    this.send(watchers, eventTypes[type], path);
    if (type === 'dataChanged') return;
    const parentWatchers = new Set<C>();
    const parent = parentZnodeOf(path);
    this.collect(parentWatchers, 'child', parent);
    this.collect(parentWatchers, 'persistentChild', parent);
    this.send(parentWatchers, eventTypes.childrenChanged, parent);
  }

  /** Sets a client's watches again, or sends the events at once for changes after `relativeZxid`. */
  restore(request: SetWatches | SetWatches2, tree: Tree, connection: C): void {
    const since = Number(request.relativeZxid);
    for (const path of request.dataWatches) {
      const node = tree.nodes.get(path);
      if (!node) this.notify(connection, eventTypes.deleted, path);
      else if (node.mzxid > since) this.notify(connection, eventTypes.dataChanged, path);
      else this.add('data', path, connection);
    }
    for (const path of request.existWatches) {
      if (tree.nodes.has(path)) this.notify(connection, eventTypes.created, path);
      else this.add('data', path, connection);
    }
    for (const path of request.childWatches) {
      const node = tree.nodes.get(path);
      if (!node) this.notify(connection, eventTypes.deleted, path);
      else if (node.pzxid > since) this.notify(connection, eventTypes.childrenChanged, path);
      else this.add('child', path, connection);
    }
    if (!('persistentWatches' in request)) return;
    for (const path of request.persistentWatches) this.add('persistent', path, connection);
    for (const path of request.persistentRecursiveWatches) this.add('recursive', path, connection);
  }

  private removeOne(kind: StoredKind, path: string, connection: C): void {
    const watchers = this.byPath[kind].get(path);
    if (!watchers?.delete(connection)) return;
    if (watchers.size === 0) this.byPath[kind].delete(path);
    const pathsByKind = this.byConnection.get(connection);
    const paths = pathsByKind?.get(kind);
    paths?.delete(path);
    if (paths?.size === 0) pathsByKind?.delete(kind);
    if (pathsByKind?.size === 0) this.byConnection.delete(connection);
    this.size -= countOf(kind);
  }

  /** Adds the watchers of a path, and removes one-shot watches. */
  private collect(into: Set<C>, kind: StoredKind, path: string): void {
    for (const connection of [...(this.byPath[kind].get(path) ?? [])]) {
      into.add(connection);
      if (kind === 'data' || kind === 'child') this.removeOne(kind, path, connection);
    }
  }

  private collectRecursive(into: Set<C>, kind: StoredKind, path: string): void {
    if (this.byPath[kind].size === 0) return;
    for (let at = path; ; at = parentZnodeOf(at)) {
      this.collect(into, kind, at);
      if (at === '/') return;
    }
  }

  private send(watchers: ReadonlySet<C>, type: number, path: string): void {
    for (const connection of watchers) this.notify(connection, type, path);
  }
}

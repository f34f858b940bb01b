/**
 * Applies create, delete, setData, setACL and check to the tree. The checks have the same order as in server 3.8
 * (PrepRequestProcessor), since that decides which error a client gets.
 */
import { anyVersion, createFlags, errorCodes, perms } from '#protocols/zookeeper/constants';
import type { Acl, MultiOp, MultiResult } from '#protocols/zookeeper/records';
import { computePermissions, type Identity, openAcl, resolveAcl } from './acl.ts';
import { OperationFailure } from './operation-failure.ts';
import { isValidPath, parentZnodeOf, systemPaths } from './paths.ts';
import {
  addNode,
  detachNode,
  emptyNode,
  getExistingNode,
  noOwner,
  notifyBeforeChange,
  ownerKind,
  specialOwners,
  statOf,
  type Tree,
  type Znode,
} from './tree.ts';

/** A change that triggers watches. A created or deleted node changes its parent's children too. */
export interface Change {
  type: 'created' | 'deleted' | 'dataChanged';
  path: string;
}

export interface WriteContext {
  tree: Tree;
  zxid: number;
  time: number;
  sessionId: bigint;
  identities: readonly Identity[];
  extendedTypes: boolean;
  skipAcl: boolean;
  changes: Change[];
  /** Functions that undo what was done, to be called in reverse order. */
  undo: (() => void)[];
  /** Caches the permissions that each long ACL grants to `identities`. It is created at its first use. */
  rights: Map<readonly Acl[], number> | undefined;
  /** The set of the session's ephemeral nodes. */
  ephemerals: (owner: bigint) => Set<string> | undefined;
  intern: (acl: readonly Acl[]) => readonly Acl[];
}

export type WriteOp = MultiOp | { op: 'setACL'; path: string; acl: Acl[]; version: number };

/** Undoes everything in this context. */
export function rollBack(context: WriteContext): void {
  for (let undo = context.undo.pop(); undo; undo = context.undo.pop()) undo();
}

/** @throws OperationFailure if the operation isn't allowed; then nothing was changed */
export function applyWrite(context: WriteContext, op: WriteOp): MultiResult {
  switch (op.op) {
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
      return create(context, op);
    case 'delete':
      return remove(context, op.path, op.version);
    case 'setData':
      return setData(context, op.path, op.data, op.version);
    case 'setACL':
      return setAcl(context, op.path, op.acl, op.version);
    case 'check': {
      const node = getValidatedNode(context, op.path);
      authorize(context, node, perms.read);
      checkVersion(node.version, op.version);
      return { op: 'check' };
    }
  }
}

const knownFlags: ReadonlySet<number> = new Set(Object.values(createFlags));

type CreateOp = Extract<WriteOp, { op: 'create' | 'create2' | 'createContainer' | 'createTTL' }>;

interface CreateMode {
  ephemeral: boolean;
  sequential: boolean;
  /** Only a TTL node has one. */
  ttlMs: number | undefined;
}

/** @throws OperationFailure if the flags are unknown, or don't agree with the TTL */
function parseCreateMode(op: CreateOp, extendedTypes: boolean): CreateMode {
  const { flags } = op;
  if (!knownFlags.has(flags)) throw new OperationFailure(errorCodes.badArguments);
  const hasTtl = flags === createFlags.persistentTTL || flags === createFlags.persistentSequentialTTL;
  const ttl = op.op === 'createTTL' ? op.ttl : -1;
  if (hasTtl && !extendedTypes) throw new OperationFailure(errorCodes.unimplemented);
  const isTtlValid = hasTtl ? ttl > 0 && ttl <= specialOwners.maxTtlMs : ttl < 0;
  if (!isTtlValid) throw new OperationFailure(errorCodes.badArguments);
  return {
    ephemeral: flags === createFlags.ephemeral || flags === createFlags.ephemeralSequential,
    sequential:
      flags === createFlags.persistentSequential ||
      flags === createFlags.ephemeralSequential ||
      flags === createFlags.persistentSequentialTTL,
    ttlMs: hasTtl ? ttl : undefined,
  };
}

function chooseOwner(op: CreateOp, { ephemeral, ttlMs }: CreateMode, sessionId: bigint): bigint {
  if (op.op === 'createContainer') return specialOwners.container;
  if (ttlMs !== undefined) return specialOwners.ttl(ttlMs);
  return ephemeral ? sessionId : noOwner;
}

function create(context: WriteContext, op: CreateOp): MultiResult {
  const { tree, zxid, time } = context;
  const mode = parseCreateMode(op, context.extendedTypes);
  const { ephemeral, sequential } = mode;

  const parentPath = parentForChange(op.path);
  const acl = resolveAcl(op.acl, context.identities);
  const parent = getExistingNode(tree, parentPath);
  authorize(context, parent, perms.create);
  const path = sequential ? `${op.path}${sequenceSuffix(parent.creations)}` : op.path;
  if (!isValidPath(path)) throw new OperationFailure(errorCodes.badArguments);
  if (tree.nodes.has(path)) throw new OperationFailure(errorCodes.nodeExists);
  if (ownerKind(parent.owner, context.extendedTypes) === 'session')
    throw new OperationFailure(errorCodes.noChildrenForEphemerals);

  const owner = chooseOwner(op, mode, context.sessionId);
  const node = emptyNode({
    data: op.data === null ? null : op.data.toString('latin1'),
    acl: context.intern(acl),
    czxid: zxid,
    mzxid: zxid,
    pzxid: zxid,
    ctime: time,
    mtime: time,
    owner,
  });
  const previousFields = { creations: parent.creations, pzxid: parent.pzxid };
  notifyBeforeChange(tree, parentPath || '/', parent);
  addNode(tree, path, node);
  parent.creations++;
  parent.pzxid = zxid;
  if (ephemeral) context.ephemerals(owner)?.add(path);
  context.changes.push({ type: 'created', path });
  context.undo.push(() => {
    detachNode(tree, path);
    Object.assign(parent, previousFields);
    if (ephemeral) context.ephemerals(owner)?.delete(path);
  });
  return op.op === 'create' ? { op: 'create', path } : { op: op.op, path, stat: statOf(node, context.extendedTypes) };
}

function remove(context: WriteContext, path: string, version: number): MultiResult {
  const parentPath = parentForChange(path);
  if (systemPaths.has(path)) throw new OperationFailure(errorCodes.badArguments);
  const parent = getExistingNode(context.tree, parentPath);
  authorize(context, parent, perms.delete);
  const node = getExistingNode(context.tree, path);
  checkVersion(node.version, version);
  if (node.children) throw new OperationFailure(errorCodes.notEmpty);
  removeNode(context, path, node);
  return { op: 'delete' };
}

/** Removes a node that has no children, without checking permissions. */
export function removeNode(
  context: Pick<WriteContext, 'tree' | 'zxid' | 'changes' | 'undo' | 'ephemerals' | 'extendedTypes'>,
  path: string,
  node: Znode,
): void {
  const { tree } = context;
  const parentPath = parentZnodeOf(path);
  const parent = tree.nodes.get(parentPath)!;
  const previousPzxid = parent.pzxid;
  notifyBeforeChange(tree, path, node);
  notifyBeforeChange(tree, parentPath, parent);
  detachNode(tree, path);
  parent.pzxid = context.zxid;
  const isEphemeral = ownerKind(node.owner, context.extendedTypes) === 'session';
  if (isEphemeral) context.ephemerals(node.owner)?.delete(path);
  context.changes.push({ type: 'deleted', path });
  context.undo.push(() => {
    addNode(tree, path, node);
    parent.pzxid = previousPzxid;
    if (isEphemeral) context.ephemerals(node.owner)?.add(path);
  });
}

function setData(context: WriteContext, path: string, data: Buffer | null, version: number): MultiResult {
  const node = getValidatedNode(context, path);
  authorize(context, node, perms.write);
  checkVersion(node.version, version);
  const { tree } = context;
  const previousFields = { data: node.data, version: node.version, mzxid: node.mzxid, mtime: node.mtime };
  const previousDataSize = tree.dataSize;
  const text = data === null ? null : data.toString('latin1');
  notifyBeforeChange(tree, path, node);
  tree.dataSize += (text?.length ?? 0) - (node.data?.length ?? 0);
  node.data = text;
  node.version = (node.version + 1) | 0;
  node.mzxid = context.zxid;
  node.mtime = context.time;
  context.changes.push({ type: 'dataChanged', path });
  context.undo.push(() => {
    Object.assign(node, previousFields);
    tree.dataSize = previousDataSize;
  });
  return { op: 'setData', stat: statOf(node, context.extendedTypes) };
}

/** Returns a setData result, since both replies are only a Stat. A setACL is never a part of a multi. */
function setAcl(context: WriteContext, path: string, acl: Acl[], version: number): MultiResult {
  if (!isValidPath(path)) throw new OperationFailure(errorCodes.badArguments);
  const resolvedAcl = resolveAcl(acl, context.identities);
  const node = getExistingNode(context.tree, path);
  authorize(context, node, perms.admin);
  checkVersion(node.aversion, version);
  notifyBeforeChange(context.tree, path, node);
  node.acl = context.intern(resolvedAcl);
  node.aversion = (node.aversion + 1) | 0;
  return { op: 'setData', stat: statOf(node, context.extendedTypes) };
}

function getValidatedNode(context: WriteContext, path: string): Znode {
  if (!isValidPath(path)) throw new OperationFailure(errorCodes.badArguments);
  return getExistingNode(context.tree, path);
}

/** The part before the last slash: '' (the root) for `/a`. Other errors in it are found when it is looked up. */
function parentForChange(path: string): string {
  const slash = path.lastIndexOf('/');
  if (slash < 0 || path.includes('\0')) throw new OperationFailure(errorCodes.badArguments);
  return path.slice(0, slash);
}

function authorize(context: WriteContext, node: Znode, permission: number): void {
  if (context.skipAcl || node.acl === openAcl) return;
  if ((getCachedPermissions(context, node.acl) & permission) === 0) throw new OperationFailure(errorCodes.noAuth);
}

/** The result for a long ACL is cached, since a multi may check the same one tens of thousands of times. */
function getCachedPermissions(context: WriteContext, acl: readonly Acl[]): number {
  if (acl.length < 16) return computePermissions(acl, context.identities);
  context.rights ??= new Map();
  return context.rights.getOrInsertComputed(acl, () => computePermissions(acl, context.identities));
}

function checkVersion(current: number, expected: number): void {
  if (expected !== anyVersion && expected !== current) throw new OperationFailure(errorCodes.badVersion);
}

/** Ten digits; after 2^31 - 1 the counter continues with negative numbers, as in Java. */
function sequenceSuffix(counter: number): string {
  const number = counter | 0;
  return number < 0 ? `-${String(-number).padStart(9, '0')}` : String(number).padStart(10, '0');
}

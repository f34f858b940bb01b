import { coalesce } from '#support/async/coalesce';
import type { Logger } from '#support/logging/logger';
import type { Cancel } from '#support/time/clock';
import { childPath, sortBySequence } from './children.ts';
import { openAcl, type ZooKeeperClient } from './client-types.ts';
import { ignoreNoNode, isZooKeeperError } from './errors.ts';
import type { Acl } from './records.ts';

export interface ContenderOptions {
  /** The caller must close the client. */
  client: ZooKeeperClient;
  /** The group, e.g. `/mesos`; it is created with its parents, one by one. */
  path: string;
  /** The node's name without `_NNNNNNNNNN`: `json.info` for masters. Empty: only the number, as in `log_replicas`. */
  label: string;
  /** Between the label and the number. Default `_`; Curator's latches have `-`. */
  separator?: '_' | '-';
  data: string | Buffer;
  /** Default `openAcl`. */
  acl?: readonly Acl[];
  log: Logger;
}

interface Membership {
  /** `json.info_0000000003`. */
  name: string;
}

/**
 * A participant in a leader election, which keeps one ephemeral sequential node in a group. The node is created again
 * in every new session, or when somebody deletes it.
 */
export interface Contender {
  /** Undefined while the node doesn't exist. */
  readonly membership: Membership | undefined;
  /** Resolves with the first membership; never if closed before that. */
  readonly joined: Promise<Membership>;
  /** Called with the new membership, and with undefined when it is lost (session expired, node deleted). */
  onChange(listener: (membership: Membership | undefined) => void): Cancel;
  /**
   * Deletes the nodes ahead of this one that are left from an earlier run or session of the same server. Their sessions
   * may last for seconds, in which everybody would wait for a leader that has ended. It never rejects.
   */
  removeFormer(isFormer: (data: Buffer) => boolean): Promise<void>;
  /** Deletes the node if it can be reached. */
  close(): Promise<void>;
}

/** Joins a group as the Mesos master contender does. Source: src/zookeeper/group.cpp and src/master/contender of Mesos. */
export function createContender(options: ContenderOptions): Contender {
  const { client, path, log } = options;
  const listeners = new Set<(membership: Membership | undefined) => void>();
  let membership: Membership | undefined;
  /** Whether a create whose reply was lost may have succeeded in this session. */
  let maybeJoined = false;
  let closed = false;
  const firstMembership = Promise.withResolvers<Membership>();
  const pathOfChild = (name: string) => childPath(path, name);

  const setMembership = (next: Membership | undefined) => {
    if (closed || next?.name === membership?.name) return;
    membership = next;
    maybeJoined = false;
    if (next) firstMembership.resolve(next);
    for (const listener of [...listeners]) listener(next);
  };

  /** Creates the node if there is none, and watches it so that it is created again after a deletion. */
  const ensureMembership = async (): Promise<void> => {
    if (!membership) {
      const existingName = maybeJoined ? await findOwnNode(options) : undefined;
      maybeJoined = true;
      const name = existingName ?? (await createNode(options));
      // The session may have expired since the reply, and then the listeners already know that the node is gone.
      if (client.state === 'connected') setMembership({ name });
      // `close` was called while the node was being created, so it couldn't delete the node.
      if (closed) return await client.delete(pathOfChild(name));
    }
    if (membership && !(await client.exists(pathOfChild(membership.name), { watch: update }))) {
      log.warn('the membership of a group was deleted', { path, name: membership?.name });
      setMembership(undefined);
      update();
    }
  };

  const run = coalesce(async () => {
    if (closed || client.state !== 'connected') return;
    try {
      await ensureMembership();
    } catch (error) {
      if (!isZooKeeperError(error, 'connectionLoss', 'sessionExpired'))
        log.error('could not join a group', { path, error, node: membership?.name });
    }
  });

  function update(): void {
    if (!closed) void run();
  }

  const cancelState = client.onState((state) => {
    if (state === 'connected') update();
    else if (state === 'expired' || state === 'closed') {
      maybeJoined = false;
      setMembership(undefined);
    }
  });
  update();

  return {
    get membership() {
      return membership;
    },
    joined: firstMembership.promise,
    onChange(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    // If the removal fails, the nodes still disappear when their sessions expire.
    removeFormer: (isFormer) => removeFormer(options, membership?.name, isFormer).catch(() => {}),
    async close() {
      if (closed) return;
      closed = true;
      cancelState();
      listeners.clear();
      const member = membership;
      membership = undefined;
      if (client.state !== 'connected') return;
      // This waits for a creation that is under way, which then deletes its own node.
      await run();
      if (member) await client.delete(pathOfChild(member.name)).catch(() => {});
    },
  };
}

const prefixOf = ({ label, separator = '_' }: ContenderOptions) => (label === '' ? '' : `${label}${separator}`);

/** Creates the node, and its parents if they are missing. @returns its name */
async function createNode(options: ContenderOptions): Promise<string> {
  const { client, path, data, acl = openAcl } = options;
  const create = () => client.create(childPath(path, prefixOf(options)), data, { mode: 'ephemeralSequential', acl });
  let node = await ignoreNoNode(create());
  if (node === undefined) {
    await client.ensurePath(path, acl);
    node = await create();
  }
  return node.slice(node.lastIndexOf('/') + 1);
}

/** The group's nodes in the order of the queue. */
async function readMembers({ client, path, separator = '_' }: ContenderOptions) {
  const names = sortBySequence((await ignoreNoNode(client.getChildren(path))) ?? [], separator);
  const nodes = await Promise.all(names.map((name) => ignoreNoNode(client.getData(childPath(path, name)))));
  return nodes.flatMap((node, i) => (node ? { name: names[i]!, ...node } : []));
}

/** Finds the node of a create whose reply was lost. @returns its name, if the create succeeded */
async function findOwnNode(options: ContenderOptions): Promise<string | undefined> {
  const ownData = Buffer.from(options.data as string);
  return (await readMembers(options)).find(
    ({ name, data, stat }) =>
      name.startsWith(prefixOf(options)) && stat.ephemeralOwner === options.client.sessionId && data?.equals(ownData),
  )?.name;
}

async function removeFormer(
  options: ContenderOptions,
  ownName: string | undefined,
  isFormer: (data: Buffer) => boolean,
) {
  const queue = await readMembers(options);
  const position = queue.findIndex(({ name }) => name === ownName);
  for (const { name, data } of queue.slice(0, Math.max(0, position)))
    if (data && isFormer(data)) await ignoreNoNode(options.client.delete(childPath(options.path, name)));
}

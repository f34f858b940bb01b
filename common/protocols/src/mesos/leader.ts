/**
 * How Mesos masters announce themselves in ZooKeeper (zk:// URLs, MasterInfo znodes), and how others find the leader
 * there.
 */

import type { Logger } from '#support/logging/logger';
import { formatIPv4, parseIPv4 } from '#support/net/ipv4';
import type { Clock } from '#support/time/clock';
import { isObject } from '#support/values/is-object';
import { followChildren, followLeader, type LeaderFollower, sortBySequence } from '../zookeeper/children.ts';
import { openAcl, readableAcl, type ZooKeeperClient } from '../zookeeper/client-types.ts';
import { isZnodePath, parseConnectString } from '../zookeeper/connect-string.ts';
import type { Acl } from '../zookeeper/records.ts';
import type { MasterInfo } from './types.ts';

export interface ZkUrl {
  /** `host:port,host:port`, for `ZooKeeperClientOptions.servers`. */
  servers: string;
  /** `/mesos`; `/` if the URL has none. */
  path: string;
  /** For `ZooKeeperClientOptions.auth`. */
  auth: { scheme: 'digest'; credentials: string }[];
  /** The ACL for new nodes: open without credentials, else readable by all and writable by the identity. */
  acl: readonly Acl[];
}

/** Parses `zk://[user:password@]host:port,host:port/path`. @throws RangeError that says what is wrong */
export function parseZkUrl(text: string): ZkUrl {
  const expected = 'expected zk://[user:password@]host:port,host:port/path';
  const match = /^zk:\/\/(?:([^/@]*)@)?([^/@]+)(\/.*)?$/.exec(text.trim());
  if (!match) throw new RangeError(`'${withoutPassword(text)}' is not a ZooKeeper URL: ${expected}`);
  const [, credentials, servers, rest = '/'] = match;
  const path = rest === '/' ? rest : rest.replace(/\/$/, '');
  if (!isZnodePath(path))
    throw new RangeError(`The ZooKeeper URL '${withoutPassword(text)}' has the malformed path '${path}'`);
  if (credentials !== undefined && !/^[^:]+:.+$/.test(credentials))
    throw new RangeError(`The ZooKeeper URL '${withoutPassword(text)}' has malformed credentials: ${expected}`);
  // This call only validates the servers, and throws if they are malformed.
  parseConnectString(servers!);
  return {
    servers: servers!,
    path,
    auth: credentials === undefined ? [] : [{ scheme: 'digest', credentials }],
    acl: credentials === undefined ? openAcl : readableAcl,
  };
}

function withoutPassword(text: string): string {
  return text.replace(/\/\/[^/]*@/, '//***@');
}

export interface MasterIdentity {
  /** A UUID, new for every run. */
  id: string;
  /** IPv4 address. */
  ip: string;
  port: number;
  hostname: string;
  version: string;
}

/** The MasterInfo of a master, with its libprocess id `master@ip:port`. */
export function toMasterInfo({ id, ip, port, hostname, version }: MasterIdentity): MasterInfo {
  return {
    address: { hostname, ip, port },
    capabilities: [{ type: 'AGENT_UPDATE' }, { type: 'AGENT_DRAINING' }, { type: 'QUOTA_V2' }],
    hostname,
    id,
    ip: ipToNumber(ip),
    pid: `master@${ip}:${port}`,
    port,
    version,
  };
}

/** A MasterInfo as in its znode: JSON with sorted keys. */
export function encodeMasterInfo(info: MasterInfo): string {
  return JSON.stringify(info, (_key, value: unknown) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value,
  );
}

/** Parses a master's znode. @returns undefined if it isn't a MasterInfo */
export function decodeMasterInfo(data: Buffer | string | null): MasterInfo | undefined {
  if (data === null) return undefined;
  try {
    const info = JSON.parse(data.toString()) as Partial<MasterInfo> | null;
    const valid =
      info !== null &&
      typeof info === 'object' &&
      typeof info.id === 'string' &&
      Number.isInteger(info.port) &&
      Number.isInteger(info.ip);
    return valid ? (info as MasterInfo) : undefined;
  } catch {
    return undefined;
  }
}

/** `10.0.0.1` → 16777226: the first octet is the lowest byte. @throws RangeError for an invalid IPv4 address */
export function ipToNumber(ip: string): number {
  const number = parseIPv4(ip.split('.').reverse().join('.'));
  if (number === undefined) throw new RangeError(`'${ip}' is not an IPv4 address`);
  return number;
}

export function numberToIp(value: number): string {
  return formatIPv4(value >>> 0)
    .split('.')
    .reverse()
    .join('.');
}

/** The address of a master: `address` if the info has it, else the old `ip` and `port`. */
export function masterAddress(info: MasterInfo): { ip: string; hostname: string; port: number } {
  const ip = info.address?.ip ?? numberToIp(info.ip);
  return { ip, hostname: info.address?.hostname ?? info.hostname ?? ip, port: info.address?.port ?? info.port };
}

export interface LeaderDetectorOptions {
  /** The caller must close the client. */
  client: ZooKeeperClient;
  /** The masters' group, e.g. `/mesos`. */
  path: string;
  clock: Clock;
  log: Logger;
}

/** Its `leader` is undefined after the session has expired. A lost connection alone doesn't change the leader. */
export type LeaderDetector = LeaderFollower<MasterInfo>;

/**
 * Follows the leading master: the member with the lowest number, whatever its label. Source:
 * src/master/detector/zookeeper.cpp of Mesos.
 */
export function createLeaderDetector(options: LeaderDetectorOptions): LeaderDetector {
  return followLeader({ ...options, separator: '_', forgetOnDisconnect: false }, ({ name, data }) => {
    const master = decodeMasterInfo(data);
    if (!master) options.log.warn("the first member of the masters' group is invalid", { node: name });
    return master;
  });
}

/**
 * Watches all masters in ZooKeeper. The first in the list leads, and the others follow in the order in which they
 * joined. The list is empty if there are no masters, or if the session has expired. Invalid members are left out; if
 * the first member is invalid, nobody leads.
 */
export function watchAllMasters(options: LeaderDetectorOptions & { onChange(masters: readonly MasterInfo[]): void }): {
  close(): void;
} {
  return followChildren({
    client: options.client,
    clock: options.clock,
    log: options.log,
    path: options.path,
    select: (names) => sortBySequence(names, '_'),
    forgetOnDisconnect: false,
    onChange(children) {
      const masters = children.map(({ data }) => decodeMasterInfo(data));
      options.onChange(masters[0] ? masters.filter((master) => master !== undefined) : []);
    },
  });
}

// Claims keep clusters from choosing the same loopback addresses and ports, even while a cluster is stopped. Each claim
// is a file in a folder that all users of the machine share.
//
// There is no shared lock, since any user could hold it forever. A cluster claims first and checks afterwards, so if
// two clusters collide, at least one moves.
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  opendirSync,
  openSync,
  readSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemCode } from '#support/errors';
import { writeFileAtomic } from '#support/files/file-io';
import type { PortRange } from '../../topology/types.ts';
import { overlaps } from './candidates.ts';
import { removeIfEmpty } from './file-error.ts';

/**
 * Something that one cluster has reserved on this machine: loopback addresses (`127.12.34`, all with this prefix), or
 * ports.
 */
export type ClaimedResource = string | PortRange;

export interface Claim {
  resource: ClaimedResource;
  /** The folder of the cluster that has it; undefined if it belongs to another user. */
  cluster: string | undefined;
}

/**
 * The folder in which all users of the machine publish what their clusters have reserved. Not the temporary folder from
 * the environment, which may differ between users.
 *
 * A claim is the name of a file, and others see no more of it: `127.12.34.1a2b3c4d`, `20000-20059.1a2b3c4d`. Only its
 * owner can read the content, which is the cluster's folder. Anybody can write anything there, so claims are only a
 * courtesy: they influence where a new cluster goes, but can't prevent it.
 */
export const claimsFolder = '/tmp/devcluster-ports';

/** Any further files in the folder are ignored. */
const maxFiles = 20_000;
/** A claim's content is a path. */
const maxClaimBytes = 4096;
/** The realistic maximum for one user; all claims of a user with more are ignored. */
const maxPerUser = { claims: 1000, ports: 6000 };

/**
 * All claims except those of the cluster in `except`. Also removes the claims of this user's clusters that are gone.
 */
export function readClaims(folder: string, except?: string): Claim[] {
  const ownClaims: Claim[] = [];
  const claimsByOtherUser = new Map<number, Claim[]>();
  for (const { path, resource, uid, cluster } of claimFiles(folder)) {
    if (uid !== ownUid()) claimsByOtherUser.getOrInsert(uid, []).push({ resource, cluster: undefined });
    else if (cluster === undefined || !folderExists(cluster)) rmSync(path, { force: true });
    else if (cluster !== except) ownClaims.push({ resource, cluster });
  }
  return [...ownClaims, ...[...claimsByOtherUser.values()].filter(isCredible).flat()];
}

/**
 * Sets the claims of a cluster; existing ones that stay aren't written again.
 * @param keepsEarlier whether the cluster's other claims stay
 * @returns false if the folder can't be written, which other users can cause
 */
export async function writeClaims(
  folder: string,
  cluster: string,
  resources: readonly ClaimedResource[],
  { keepsEarlier = false }: { keepsEarlier?: boolean } = {},
): Promise<boolean> {
  const unwritten = new Set(resources.map(formatClaimName));
  for (const { path, resource } of ownFiles(folder, cluster))
    if (!unwritten.delete(formatClaimName(resource)) && !keepsEarlier) rmSync(path, { force: true });
  for (let triesLeft = 20; triesLeft > 0; triesLeft--)
    try {
      if (!makeFolder(folder)) return false;
      for (const name of unwritten) {
        await writeFileAtomic(join(folder, `${name}.${randomBytes(4).toString('hex')}`), cluster);
        unwritten.delete(name);
      }
      return true;
    } catch (error) {
      // The folder was removed with the last claim at that moment.
      if (systemCode(error) !== 'ENOENT') return false;
    }
  return false;
}

function makeFolder(folder: string): boolean {
  mkdirSync(folder, { recursive: true });
  const stat = lstatSync(folder);
  if (stat.uid === ownUid() && stat.isDirectory() && (stat.mode & 0o7777) !== 0o1777) chmodSync(folder, 0o1777);
  return stat.isDirectory();
}

/** Removes the claims of the cluster in this folder, and the folder of claims when it is empty. */
export function removeClaims(folder: string, cluster: string): void {
  for (const { path } of ownFiles(folder, cluster)) rmSync(path, { force: true });
  // The folder stays if others have claims, or another user created it.
  removeIfEmpty(folder);
}

/** Lists the files with a cluster's claims. Node hosts touch them, so that cleaners of /tmp leave them alone. */
export function claimPaths(folder: string, cluster: string): string[] {
  return ownFiles(folder, cluster).map(({ path }) => path);
}

export function claimedPorts(claims: readonly Claim[]): PortRange[] {
  return claims.flatMap(({ resource }) => (typeof resource === 'string' ? [] : [resource]));
}

export function resourcesOverlap(one: ClaimedResource, other: ClaimedResource): boolean {
  if (typeof one === 'string' || typeof other === 'string') return one === other;
  return overlaps(one, other);
}

interface ClaimFile {
  path: string;
  resource: ClaimedResource;
  uid: number;
  /** Only known for this user's files. */
  cluster: string | undefined;
}

function ownFiles(folder: string, cluster: string): ClaimFile[] {
  return claimFiles(folder).filter((file) => file.cluster === cluster);
}

function claimFiles(folder: string): ClaimFile[] {
  return filesIn(folder).flatMap(({ name, path, uid }) => {
    const resource = parseClaimName(name);
    return resource === undefined
      ? []
      : [{ path, resource, uid, cluster: uid === ownUid() ? readClaimFile(path) : undefined }];
  });
}

function filesIn(folder: string): { name: string; path: string; uid: number }[] {
  const files: { name: string; path: string; uid: number }[] = [];
  try {
    const entries = opendirSync(folder);
    try {
      for (let i = 0; i < maxFiles; i++) {
        const entry = entries.readSync();
        if (!entry) break;
        const path = join(folder, entry.name);
        const uid = entry.isFile() ? lstatSync(path, { throwIfNoEntry: false })?.uid : undefined;
        if (uid !== undefined) files.push({ name: entry.name, path, uid });
      }
    } finally {
      entries.closeSync();
    }
  } catch {
    // The folder doesn't exist or can't be read: then there are no claims.
  }
  return files;
}

function formatClaimName(resource: ClaimedResource): string {
  return typeof resource === 'string' ? resource : `${resource.begin}-${resource.end}`;
}

function parseClaimName(name: string): ClaimedResource | undefined {
  const [, subnet, begin, end] = /^(?:(127\.\d{1,3}\.\d{1,3})|(\d{4,5})-(\d{4,5}))\.[0-9a-f]{8}$/.exec(name) ?? [];
  if (subnet !== undefined) return subnet;
  const ports = { begin: Number(begin), end: Number(end) };
  return ports.begin <= ports.end && ports.end <= 65_535 ? ports : undefined;
}

function isCredible(claims: readonly Claim[]): boolean {
  const ports = claimedPorts(claims).reduce((sum, { begin, end }) => sum + end - begin + 1, 0);
  return claims.length <= maxPerUser.claims && ports <= maxPerUser.ports;
}

/** The folder's owner can replace the file at any time, so no link is followed, and opening a pipe doesn't block. */
function readClaimFile(path: string): string | undefined {
  try {
    const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const content = Buffer.alloc(maxClaimBytes);
      return content.toString('utf8', 0, readSync(file, content));
    } finally {
      closeSync(file);
    }
  } catch {
    return undefined;
  }
}

/** A folder that can't be read counts as existing. */
function folderExists(folder: string): boolean {
  if (existsSync(folder)) return true;
  try {
    lstatSync(folder);
    return true;
  } catch (error) {
    return systemCode(error) !== 'ENOENT' && systemCode(error) !== 'ENOTDIR';
  }
}

const ownUid = () => process.getuid?.() ?? 0;

// Signs the names of the `https://` aliases. The authority's key is discarded, so a further name needs a new authority.
// Programs read their trust stores as they start, so the nodes and their tasks then restart.
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { type AliasCertificates, readAliasCertificates } from '#protocols/devcluster/alias-certificates';
import { formatHttpsOrigin, listHttpsAliases } from '#protocols/devcluster/aliases';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { signNamesOnce } from '#support/secrets/x509';
import { fileError } from '../../runtime/allocation/file-error.ts';
import type { OpenCluster } from '../context.ts';
import type { UpRun } from './run.ts';

export interface SignedAliases {
  /** It is undefined if the cluster has no `https://` alias. */
  certificates: AliasCertificates | undefined;
  /** Whether they have a new authority, which no running task trusts. */
  isNew: boolean;
}

const minValidityMs = 30 * 24 * 3600_000;

/** Returns the stored certificates of these origins, or undefined if one is missing or expires soon. */
export function selectUsableCertificates(
  stored: AliasCertificates | undefined,
  origins: readonly string[],
  now: number,
): AliasCertificates | undefined {
  const isUsable = (pem?: string) => pem && new X509Certificate(pem).validToDate.getTime() > now + minValidityMs;
  if (!stored || !origins.every((origin) => isUsable(stored.certificates[origin]))) return undefined;
  return { ...stored, certificates: Object.fromEntries(origins.map((each) => [each, stored.certificates[each]!])) };
}

/** Reuses the stored certificates, or signs new ones without storing them. */
export async function signHttpsAliases({ context, record: { name, config } }: UpRun): Promise<SignedAliases> {
  const aliases = listHttpsAliases(config.network.aliases);
  if (aliases.length === 0) return { certificates: undefined, isNew: false };
  const origins = aliases.map(formatHttpsOrigin);
  const stored = await readAliasCertificates(context.records.paths.cluster(name).folder);
  const usable = selectUsableCertificates(stored, origins, Date.now());
  if (usable) return { certificates: usable, isNew: false };
  const { certificates, ...signed } = await signNamesOnce(aliases.map(({ host }) => host));
  const byOrigin = Object.fromEntries(origins.map((origin, i) => [origin, certificates[i]!]));
  return { certificates: { ...signed, certificates: byOrigin }, isNew: true };
}

/** Says beforehand that `up` restarts the tasks of an existing cluster. */
export function noteNewAuthority({ context, previous }: UpRun, { isNew }: SignedAliases): void {
  if (isNew && previous?.phase === 'up')
    context.progress.note(
      'The nodes and their tasks restart, with their data, so that they trust the https:// aliases',
    );
}

/** This must follow `savePlan`, so that the record lists the nodes to restart before the authority counts as known. */
export async function storeAliasCertificates(
  { context, previous }: UpRun,
  { record, runtime }: OpenCluster,
  { certificates }: SignedAliases,
): Promise<void> {
  const file = join(context.records.paths.cluster(record.name).folder, nodeFiles.aliasCertificates);
  // The file is emptied instead of removed, so that it also replaces the copies in containers.
  const text = JSON.stringify(certificates ?? null);
  if (text === ((await readTextIfExists(file)) ?? 'null')) return;
  await writeFileAtomic(file, text).catch((error: unknown) => {
    throw fileError(error, file);
  });
  if (previous?.plan) await runtime.docker?.copyFilesToNodes(record.plan);
}

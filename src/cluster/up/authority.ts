import { join } from 'node:path';
import { nodeFiles } from '../../protocols/node-files.ts';
import { valueOr } from '../../support/errors.ts';
import { readTextIfExists, writeFileAtomic } from '../../support/files/file-io.ts';
import { type Authority, createAuthority } from '../../support/secrets/x509.ts';

/**
 * Creates the certificate authority of a cluster's load balancers unless it exists, and publishes its certificate. It
 * lasts as long as the cluster's data.
 */
export async function ensureAuthority(cluster: string, folder: string): Promise<void> {
  const authorityFile = join(folder, nodeFiles.authority);
  const caFile = join(folder, 'ca.pem');
  const stored = (await readTextIfExists(authorityFile)) ?? '';
  let authority = valueOr(() => JSON.parse(stored) as Authority, undefined);
  if (!authority) {
    authority = await createAuthority(`${cluster}.localhost`);
    await writeFileAtomic(authorityFile, JSON.stringify(authority));
  }
  if ((await readTextIfExists(caFile)) !== authority.certificate)
    await writeFileAtomic(caFile, authority.certificate, 0o644);
}

// `up` signs the names of the `https://` aliases. The consoles serve them, and the agents make their tasks trust them.
import { join } from 'node:path';

import type { SecureContext, TLSSocket } from 'node:tls';
import { valueOr } from '#support/errors';
import { readTextIfExists } from '#support/files/file-io';
import { nodeFiles } from './node-files.ts';

/** Everything is PEM. The authority's key isn't among it, so nobody can sign another name. */
export interface AliasCertificates {
  authority: string;
  serverKey: string;
  /** The certificate of each alias, by its origin, such as `https://pay.example.com`. */
  certificates: Readonly<Record<string, string>>;
}

/** @param folder that of the `nodeFiles` @returns undefined unless the cluster has `https://` aliases */
export async function readAliasCertificates(folder: string): Promise<AliasCertificates | undefined> {
  const text = await readTextIfExists(join(folder, nodeFiles.aliasCertificates));
  return (text && valueOr(() => JSON.parse(text) as AliasCertificates | null, null)) || undefined;
}

/** Serves a node's `https://` aliases. */
interface AliasServer {
  /** The ports of the aliases. */
  readonly ports: readonly number[];
  /** Returns the certificate of the name that a client has asked for, or undefined if that is no alias at port 443. */
  selectContext(serverName: string): SecureContext | undefined;
  /** Serves the decrypted connection of a client that has got such a certificate. */
  serve(client: TLSSocket): void;
}

/** On a node with a load balancer, that has port 443, and passes the aliases' clients to the console's server. */
export interface SharedHttpsPort {
  aliasServer?: AliasServer | undefined;
}

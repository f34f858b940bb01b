// Serves the `https://` aliases at a node's address, which Mesos-DNS gives to their names. The console's proxy to apps then
// passes the requests on. A new name or port restarts the node, so the certificates are only read at its start.
import { constants } from 'node:crypto';
import { createServer, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { createSecureContext, createServer as createTlsServer, type SecureContext, type TLSSocket } from 'node:tls';
import { type AliasCertificates, readAliasCertificates } from '#protocols/devcluster/alias-certificates';
import { createAliasReader } from '#protocols/devcluster/alias-file';
import {
  defaultHttpsPort,
  findHttpsAlias,
  formatHttpsOrigin,
  type HttpsAlias,
  listHttpsAliases,
} from '#protocols/devcluster/aliases';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import type { ServiceContext } from '#protocols/devcluster/service';
import type { Scope } from '#support/async/scope';

/** Returns the alias of a request's host, at the port to which its client has connected. */
export type FindAlias = (host: string) => HttpsAlias | undefined;

/** Does nothing unless the cluster has such aliases. */
export async function serveHttpsAliases(
  context: ServiceContext,
  address: string,
  serveClient: (client: Socket, findAlias: FindAlias) => void,
  scope: Scope,
): Promise<void> {
  const { aliasesFile } = readServerSettings(context.env);
  const stored = aliasesFile && (await readAliasCertificates(dirname(aliasesFile)));
  if (!stored) return;
  const readAliases = createAliasReader(context.env);
  const loadContext = createContextCache(stored);
  const selectContext = (name: string, port: number) => {
    const alias = findHttpsAlias(readAliases(), name.toLowerCase(), port);
    return alias && loadContext(formatHttpsOrigin(alias));
  };
  const serve = (client: TLSSocket, port: number) => {
    client.allowHalfOpen = true;
    serveClient(client, (host) => findHttpsAlias(readAliases(), host, port));
  };
  const ports = [...new Set(listHttpsAliases(readAliases()).map(({ httpsPort }) => httpsPort))];
  const { sharedHttpsPort } = context;
  if (sharedHttpsPort) {
    sharedHttpsPort.aliasServer = {
      ports,
      selectContext: (name) => selectContext(name, defaultHttpsPort),
      serve: (client) => serve(client, defaultHttpsPort),
    };
    scope.defer(() => {
      sharedHttpsPort.aliasServer = undefined;
    });
  }
  for (const port of ports.filter((each) => !sharedHttpsPort || each !== defaultHttpsPort)) {
    const accept = createTlsTerminator(
      (name) => selectContext(name, port),
      (client) => serve(client, port),
      scope,
    );
    const server = createServer({ noDelay: true }, accept);
    scope.defer(() => void server.close());
    await context.network.listen(server, { host: address, port, forApps: true });
    server.on('error', () => {});
  }
}

function createContextCache({ serverKey, certificates }: AliasCertificates) {
  const contexts = new Map<string, SecureContext>();
  return (origin: string): SecureContext | undefined => {
    const cert = certificates[origin];
    return cert ? contexts.getOrInsertComputed(origin, () => createSecureContext({ key: serverKey, cert })) : undefined;
  };
}

/** Returns a listener for connections. Without a certificate for the name that a client asks for, its handshake fails. */
function createTlsTerminator(
  selectContext: (serverName: string) => SecureContext | undefined,
  serve: (client: TLSSocket) => void,
  scope: Scope,
): (client: Socket) => void {
  const server = createTlsServer(
    {
      // A resumed session of TLS 1.2 has no server name, so no tickets are issued.
      secureOptions: constants.SSL_OP_NO_TICKET,
      ALPNProtocols: ['http/1.1', 'http/1.0'],
      SNICallback: (name, done) => done(null, selectContext(name)),
    },
    serve,
  ).on('tlsClientError', (_, client) => client.destroy());
  const clients = new Set<Socket>();
  scope.defer(() => {
    for (const client of clients) client.destroy();
  });
  return (client) => {
    clients.add(client);
    client.on('error', () => {}).once('close', () => clients.delete(client));
    server.emit('connection', client);
  };
}

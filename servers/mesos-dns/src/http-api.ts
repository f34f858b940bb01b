import { hostname } from 'node:os';
import { blockedLookupsPath } from '#protocols/devcluster/blocked-names';
import { componentTable } from '#protocols/devcluster/components';
import { type FailedLookup, failedLookupsPath } from '#protocols/devcluster/failed-lookups';
import { createRefusalRelay } from '#protocols/devcluster/refusal-relay';
import { createHttpServer, HttpError, type HttpServer } from '#support/http/server';
import type { Logger } from '#support/logging/logger';
import { parseSearchDomains } from '#support/net/resolv-conf';
import { splitAddress } from '#support/net/server-address';
import { findRecordKey, toRecordName, type Zone } from './answer.ts';
import { selectFailedLookups } from './failed-lookups.ts';
import type { RecordMap } from './generator.ts';
import { readSystemResolvConf } from './resolv-conf.ts';
import { getActiveResolvers } from './system-resolvers.ts';

/** The HTTP API of Mesos-DNS. Source: its HTTP interface page, and recorded responses of the upstream server. */
export function createHttpApi(zone: (client?: string) => Zone, log: Logger, routerUrl?: string): HttpServer {
  const { config } = zone();
  const ifEnumerationOn = <T>(respond: () => T): T => {
    if (!config.EnumerationOn) throw new HttpError(404, '404: Page Not Found');
    return respond();
  };
  return createHttpServer({
    log,
    allowedHosts: { names: [], domain: config.Domain },
    notFound: () => ({ status: 404, body: '404: Page Not Found' }),
    routes: [
      {
        method: 'GET',
        path: /^\/v1\/version\/?$/,
        handler: () => ({
          status: 200,
          body: {
            Service: 'Mesos-DNS',
            Version: componentTable['mesos-dns'].version,
            URL: 'https://github.com/mesosphere/mesos-dns',
          },
        }),
      },
      {
        method: 'GET',
        path: /^\/v1\/config\/?$/,
        handler: () => ({ status: 200, body: formatConfig(zone()) }),
      },
      {
        method: 'GET',
        path: /^\/v1\/hosts\/(?<host>[^/]+)\/?$/,
        handler: ({ params, remoteAddress }) => ({
          status: 200,
          body: lookUpHost(zone(remoteAddress), params.host ?? ''),
        }),
      },
      {
        method: 'GET',
        path: /^\/v1\/hosts\/(?<host>[^/]+)\/ports\/?$/,
        handler: () => ({ status: 501, body: 'To be implemented...' }),
      },
      {
        method: 'GET',
        path: /^\/v1\/services\/(?<service>[^/]+)\/?$/,
        handler: ({ params, remoteAddress }) => ({
          status: 200,
          body: lookUpService(zone(remoteAddress), params.service ?? ''),
        }),
      },
      {
        method: 'GET',
        path: /^\/v1\/enumerate\/?$/,
        handler: ({ remoteAddress }) =>
          ifEnumerationOn(() => ({ status: 200, body: { frameworks: zone(remoteAddress).records.frameworks } })),
      },
      {
        method: 'GET',
        path: /^\/v1\/axfr\/?$/,
        handler: ({ remoteAddress }) =>
          ifEnumerationOn(() => ({ status: 200, body: formatZoneTransfer(zone(remoteAddress)) })),
      },
      {
        method: 'GET',
        path: new RegExp(`^${blockedLookupsPath}$`),
        handler: () => ({ status: 200, body: zone().blocklist?.listLookups() ?? [] }),
      },
      {
        method: 'GET',
        path: new RegExp(`^${failedLookupsPath}$`),
        handler: () => ({ status: 200, body: listFailedLookups(zone()) }),
      },
      ...createRefusalRelay(routerUrl),
    ],
  });
}

function listFailedLookups(zone: Zone): FailedLookup[] {
  const { history, records } = zone;
  return selectFailedLookups(history?.list() ?? [], {
    searchDomains: parseSearchDomains(readSystemResolvConf()),
    hostname: hostname().toLowerCase(),
    hasAddress: (name) => records.A.has(findRecordKey(name, zone)),
  });
}

/** Returns the whole configuration, with its keys in upstream's order, but without the password. */
function formatConfig(zone: Zone): Record<string, unknown> {
  const { config, serial } = zone;
  const formatted: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(config)) {
    // The serial isn't a setting, but upstream lists it before this key.
    if (key === 'SOARefresh') formatted.SOASerial = serial;
    formatted[key] = value;
  }
  formatted.Resolvers = getActiveResolvers(zone);
  const { Principal, Secret } = config.MesosCredentials;
  formatted.MesosCredentials = { Principal, Secret: Secret && '***' };
  return formatted;
}

function lookUpHost({ records }: Zone, queriedName: string): { host: string; ip: string }[] {
  const host = toRecordName(queriedName);
  const addresses = [...(records.A.get(host) ?? []), ...(records.AAAA.get(host) ?? [])].map((ip) => ({ host, ip }));
  // For an unknown name, upstream responds with one entry of empty strings. The same holds for services.
  return addresses.length > 0 ? addresses : [{ host: '', ip: '' }];
}

function lookUpService(
  { records }: Zone,
  queriedName: string,
): { service: string; host: string; ip: string; port: string }[] {
  const targets = [...(records.SRV.get(toRecordName(queriedName)) ?? [])].map((value) => {
    const { host: target, port } = splitAddress(value);
    const [ip = ''] = [...(records.A.get(target) ?? []), ...(records.AAAA.get(target) ?? [])];
    return { service: queriedName, host: target, ip, port: String(port) };
  });
  return targets.length > 0 ? targets : [{ service: '', host: '', ip: '', port: '' }];
}

function formatZoneTransfer({ config, records, serial }: Zone) {
  return {
    TTL: config.TTL,
    Serial: serial,
    RefreshSeconds: config.RefreshSeconds,
    Mname: config.SOAMname,
    Rname: config.SOARname,
    Domain: config.Domain,
    Records: { As: sortRecords(records.A), AAAAs: sortRecords(records.AAAA), SRVs: sortRecords(records.SRV) },
  };
}

function sortRecords(records: RecordMap): Record<string, string[]> {
  const names = [...records.keys()].sort();
  return Object.fromEntries(names.map((name) => [name, [...records.get(name)!]]));
}

import { findAlias } from '#protocols/devcluster/aliases';
import { type ExtraNames, isExtraName } from '#protocols/devcluster/extra-names';
import { splitAddress } from '#support/net/server-address';
import { shuffle } from '#support/values/shuffle';
import type { Blocklist } from './blocklist.ts';
import type { MesosDnsConfig } from './config.ts';
import type { Records } from './generator.ts';
import type { LookupHistory } from './lookup-history.ts';
import { type DnsResponse, type Question, type ResourceRecord, rcodes, recordTypes } from './packet.ts';

/** The records and settings that are currently served. */
export interface Zone {
  config: MesosDnsConfig;
  records: Records;
  /** Unix time of the last reload, in seconds. */
  serial: number;
  extraNames?: ExtraNames | undefined;
  blocklist?: Blocklist;
  history?: LookupHistory;
}

/** DC/OS' records live for five seconds. Aliases get the same limit, as their addresses change with the tasks. */
const maxExtraTtl = 5;

/** Whether a name is in a zone, ignoring case and a final dot. */
export function isInZone(name: string, zone: string): boolean {
  const plain = name.toLowerCase().replace(/\.$/, '');
  return plain === zone || plain.endsWith(`.${zone}`);
}

/**
 * Wildcards inside a name are ignored: `_web.*.mesos` means `_web.mesos`. The result is in lower case with a final dot.
 */
export function toRecordName(queriedName: string): string {
  const plain = queriedName.toLowerCase().replaceAll('.*', '');
  return plain.endsWith('.') ? plain : `${plain}.`;
}

/** Returns the name whose records answer a query. A wildcard alias only stands for names without records of their own. */
export function findRecordKey(queriedName: string, { records, extraNames }: Zone): string {
  const name = toRecordName(queriedName);
  const alias = records.A.has(name) ? undefined : findAlias(extraNames?.aliases, name.slice(0, -1));
  return alias ? `${alias.host}.` : name;
}

/**
 * Answers a question about the cluster's own domain. `random` shuffles the records. Source: recorded responses of the
 * upstream Mesos-DNS.
 */
export function answerQuestion({ name: queriedName, type }: Question, zone: Zone, random: () => number): DnsResponse {
  const { config, records, serial } = zone;
  const [name, key] = [toRecordName(queriedName), findRecordKey(queriedName, zone)];
  const ttl = isExtraName(queriedName, zone.extraNames) ? Math.min(config.TTL, maxExtraTtl) : config.TTL;
  const response: DnsResponse = {
    rcode: rcodes.ok,
    authoritative: true,
    recursionAvailable: config.RecurseOn,
    answers: [],
    authorities: [],
    additionals: [],
  };
  const soa = (): ResourceRecord => ({
    type: 'SOA',
    name: queriedName,
    ttl,
    mname: config.SOAMname,
    rname: config.SOARname,
    serial,
    refresh: config.SOARefresh,
    retry: config.SOARetry,
    expire: config.SOAExpire,
    minimum: ttl,
  });
  const ns = (): ResourceRecord => ({ type: 'NS', name: queriedName, ttl, target: config.SOAMname });
  const addAddressRecords = (kind: 'A' | 'AAAA') => {
    for (const address of records[kind].get(key) ?? []) response.answers.push({ type: kind, name, ttl, address });
  };
  const addServiceRecords = () => {
    const targets = new Set<string>();
    for (const value of records.SRV.get(key) ?? []) {
      const { host: target, port } = splitAddress(value);
      targets.add(target);
      response.answers.push({
        type: 'SRV',
        name: queriedName,
        ttl,
        weight: config.SRVRecordDefaultWeight,
        port,
        target,
      });
    }
    for (const target of targets)
      for (const kind of ['A', 'AAAA'] as const) {
        const address = pickRandom(records[kind].get(target), random);
        if (address) response.additionals.push({ type: kind, name: target, ttl, address });
      }
  };
  switch (type) {
    case recordTypes.A:
      addAddressRecords('A');
      break;
    case recordTypes.AAAA:
      addAddressRecords('AAAA');
      break;
    case recordTypes.SRV:
      addServiceRecords();
      break;
    case recordTypes.ANY:
      addServiceRecords();
      addAddressRecords('A');
      addAddressRecords('AAAA');
      response.authorities.push(soa(), ns());
      break;
    case recordTypes.SOA:
      response.authorities.push(soa());
      break;
    case recordTypes.NS:
      response.authorities.push(ns());
      break;
  }
  response.answers = shuffle(response.answers, random);
  // Questions of these types never get NXDOMAIN, even for an unknown name.
  const allowsEmptyAnswer = type === recordTypes.SOA || type === recordTypes.NS || type === recordTypes.SRV;
  if (response.answers.length > 0 || allowsEmptyAnswer) return response;
  const nameExists = records.A.has(key) || records.AAAA.has(key) || records.SRV.has(key);
  if (!nameExists) response.rcode = rcodes.nameError;
  // For ANY, the SOA record is already included, but upstream repeats it too.
  response.authorities.push(soa());
  return response;
}

function pickRandom(values: ReadonlySet<string> | undefined, random: () => number): string | undefined {
  if (!values || values.size === 0) return undefined;
  return [...values][Math.min(Math.floor(random() * values.size), values.size - 1)];
}

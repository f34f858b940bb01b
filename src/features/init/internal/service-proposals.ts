// Proposes a catalog entry, or the cluster's own server, for each server that apps expect and no app provides.

import { isIPv4 } from 'node:net';
import { findAlias } from '#protocols/devcluster/aliases';
import { splitWords } from '#support/text/split-words';
import type { ClusterConfig } from '../../../config/types.ts';
import { formatCatalogPlaceholder } from '../../definitions/catalog-values.ts';
import { patchDefinition } from '../../definitions/patches.ts';
import { usedSecrets } from '../../definitions/secret-references.ts';
import { imagesOf } from '../../definitions/shape.ts';
import type { ServiceKind } from '../../diagnosis/service-kinds.ts';
import { createFinding, patch, setting } from '../../preflight/findings.ts';
import { isValidFix } from '../../preflight/propose.ts';
import { createServiceFinder } from '../../preflight/service-names.ts';
import type { Finding, Fix, ParsedDefinition } from '../../preflight/types.ts';
import type { ComposeService } from './compose.ts';
import { findKindByImage, isWellKnownImage, parseImage } from './names.ts';
import { addressEnding, findPeerKind, listServiceNeeds, type ServiceNeed } from './service-needs.ts';
import { type Connection, findScheme, listCompanions, rewriteVariables, takesLogin } from './service-variables.ts';
import { chooseVersion, describeVersionOption, listServerImages } from './service-versions.ts';
import { describeDroppedOptions, describeMissingPostgis, describeOpaqueValues } from './service-warnings.ts';

export interface ServiceProposal {
  /** Such as `the catalog's redis`. */
  title: string;
  /** Their fixes are the entry, the aliases and the patches. */
  findings: Finding[];
  /** What stays open, with the lines to write. */
  warnings: string[];
  /** The server's version, and how to choose another. */
  caveats: string[];
  /** The findings that it settles: those of its addresses, and of the secrets that its patches replace. */
  settles(finding: Finding): boolean;
}

export interface ServiceEvidence {
  config: ClusterConfig;
  /** The findings that the rest of the configuration leaves open. */
  unsolved: readonly Finding[];
  /** Finds an app's counterpart in a Compose file. */
  findService(workload: ParsedDefinition): ComposeService | undefined;
  /** The images of all services in the repository's Compose files. */
  composeImages: readonly string[];
}

export function proposeServices(workloads: readonly ParsedDefinition[], evidence: ServiceEvidence): ServiceProposal[] {
  const providedPorts = new Set(workloads.flatMap(listProvidedPorts));
  const entries = evidence.config.catalog.map((item) => (typeof item === 'string' ? item : item.entry));
  const isServed = createServedCheck(workloads, evidence);
  const found = workloads
    .filter(({ spec }) => spec.instances > 0)
    .flatMap((workload) => listServiceNeeds(workload, evidence.findService(workload)));
  const needs = unifyMysqlKinds(found, evidence)
    .filter((need) => !providedPorts.has(need.kind.port) && !entries.includes(need.kind.name) && !isServed(need))
    .filter((need) => need.variable || canBeAlias(need) || (need.isOpaque && addressEnding.test(need.field)));
  return [...Map.groupBy(needs, ({ kind }) => kind.name).values()].map((each) => proposeService(each, evidence));
}

/** One host is either MySQL or MariaDB. Compose's image decides; otherwise MariaDB does, whose clients say `mysql` too. */
function unifyMysqlKinds(needs: readonly ServiceNeed[], { findService }: ServiceEvidence): ServiceNeed[] {
  const isMysql = (kind: ServiceKind | undefined) => kind?.scheme === 'mysql';
  const kinds = new Map<ServiceNeed, ServiceKind | undefined>();
  const byHost = Map.groupBy(
    needs.filter(({ kind }) => isMysql(kind)),
    ({ host, workload }) => host ?? workload.id,
  );
  for (const group of byHost.values()) {
    const peerKinds = group.flatMap(({ workload, host }) => {
      const service = findService(workload);
      return [host, ...(service?.dependencies ?? [])].map((name) => findPeerKind(service, name));
    });
    const kind = peerKinds.find(isMysql) ?? group.find((need) => need.kind.name === 'mariadb')?.kind;
    for (const need of group) kinds.set(need, kind);
  }
  return needs.map((need) => ({ ...need, kind: kinds.get(need) ?? need.kind }));
}

/** An image such as `shop-postgres` may run the server or only use it, so the app must also have the server's port. */
function listProvidedPorts({ rawDefinition }: ParsedDefinition): number[] {
  return imagesOf(rawDefinition).flatMap((image) => {
    const { port } = findKindByImage(image) ?? {};
    const isPlain = isWellKnownImage(image) || splitWords(parseImage(image).name).length === 1;
    const fieldWithPort = new RegExp(`[pP]orts?":\\[?${port}\\b`);
    return port && (isPlain || fieldWithPort.test(JSON.stringify(rawDefinition))) ? port : [];
  });
}

const hostMachineName = /(^|\.)localhost$|\.docker\.internal$/;

const canBeAlias = ({ host }: ServiceNeed) => host !== undefined && !isIPv4(host) && !hostMachineName.test(host);

const isOutsideName = (host: string, { network }: ClusterConfig) =>
  host.includes('.') && !host.endsWith(`.${network.domain}`);

/** An address is served if it names an app, or if the preflight check has accepted it. */
function createServedCheck(workloads: readonly ParsedDefinition[], { unsolved, config }: ServiceEvidence) {
  const findApp = createServiceFinder(workloads);
  const openFields = new Set(unsolved.map(({ app, field }) => `${app} ${field}`));
  return (need: ServiceNeed): boolean => {
    const { host = '', workload, field } = need;
    if (findAlias(config.network.aliases, host)) return true;
    if (!canBeAlias(need)) return need.kind.isOwn === true && /^127\.|localhost/.test(host);
    if (need.isUnchecked && isOutsideName(host, config)) return false;
    return host.includes('.')
      ? !openFields.has(`${workload.id} ${field}`)
      : ![undefined, workload].includes(findApp(host));
  };
}

function proposeService(needs: readonly ServiceNeed[], evidence: ServiceEvidence): ServiceProposal {
  const connection = chooseConnection(needs, evidence.config);
  const { kind, host } = connection;
  const title = kind.isOwn ? `the cluster's own ${kind.name}` : `the catalog's ${kind.name}`;
  const needsByApp = Map.groupBy(needs, ({ workload }) => workload.id);
  const services = [...needsByApp.values()].flatMap((own) => evidence.findService(own[0]!.workload) ?? []);
  const images = listServerImages(services, kind);
  const { version, warnings } = chooseVersion(kind, images, evidence.composeImages);
  const entry = formatEntry(connection, version);
  const findings = [...needsByApp.values()].flatMap((own) => {
    const values = own.map(({ variable }) => variable && rewriteVariables(variable, connection));
    const create = (field: string, fix: Fix) =>
      createFinding(own[0]!.workload, {
        kind: 'address',
        field,
        problem: `proposed, to use ${title}`,
        fix,
        isProposed: true,
      });
    const aliases = own
      .filter(canBeAlias)
      .map((need) => create(need.field, setting(['network', 'aliases', need.host!], kind.isOwn ? host : kind.name)));
    return [
      ...(kind.isOwn ? [] : [create('id', setting(['catalog'], [entry]))]),
      ...aliases.filter(isValidFix),
      ...(values.some(Boolean) ? [create('id', patch({ set: Object.assign({}, ...values) }))] : []),
    ];
  });
  const findingsByApp = Map.groupBy(findings, ({ app }) => app);
  return {
    title,
    findings,
    warnings: [
      ...describeOpaqueValues(needs, connection),
      ...describeDroppedOptions(needs, connection),
      ...describeMissingPostgis(needs, images),
      ...describeLogin(needs, connection),
      ...describeMergedDatabases(needs, connection),
      ...warnings,
    ],
    caveats: kind.isOwn
      ? []
      : [`Its image has version ${version ?? kind.version}. For another, ${describeVersionOption(kind)}.`],
    settles: (finding) =>
      (needsByApp.get(finding.app) ?? []).some((need) => settles(need, findingsByApp.get(finding.app) ?? [], finding)),
  };
}

function describeLogin(needs: readonly ServiceNeed[], { user, password }: Connection): string[] {
  // The warning about an opaque value already names the login.
  const apps = [
    ...Map.groupBy(
      needs.filter(({ isOpaque }) => !isOpaque),
      ({ workload }) => workload.id,
    ),
  ]
    .filter(([, own]) => !own.some(takesPassword) || own.some((need) => !need.variable && need.field !== 'id'))
    .map(([app]) => app);
  if (!password || apps.length === 0) return [];
  return [
    `${apps.join(', ')} must log in as ${user} with the password ${password}, which no patch can set everywhere.`,
  ];
}

function describeMergedDatabases(needs: readonly ServiceNeed[], { kind, database }: Connection): string[] {
  const names = [...new Set(kind.isSql ? needs.flatMap(listDatabases) : [])];
  if (names.every((name) => name === database)) return [];
  return [`The entry ${kind.name} has one database, ${database}, in place of ${names.join(' and ')}.`];
}

function settles(need: ServiceNeed, proposed: readonly Finding[], finding: Finding) {
  const { workload, host, field, variable } = need;
  if (finding.kind === 'address')
    return finding.field === field && (variable !== undefined || (canBeAlias(need) && finding.host === host));
  if (finding.kind !== 'secret') return false;
  const patches = proposed.flatMap(({ app, fix }) => (fix?.type === 'patch' ? { app, ...fix.edits } : []));
  const secrets = usedSecrets(patchDefinition(workload.rawDefinition, workload.id, patches));
  return !secrets.some(({ key }) => finding.field === `secrets[${key}]`);
}

/** MongoDB's password must be in a URL, which also names the database of users. */
function takesPassword({ variable, kind }: ServiceNeed): boolean {
  if (!variable) return false;
  if (takesLogin(findScheme(variable, kind))) return true;
  return kind.name !== 'mongodb' && listCompanions(variable, kind).some(([, role]) => role === 'password');
}

function listDatabases({ variable, kind }: ServiceNeed): string[] {
  if (!variable) return [];
  const named = listCompanions(variable, kind).flatMap(([name, role]) =>
    role === 'database' ? variable.env[name]! : [],
  );
  return [variable.form.path.slice(1), ...named].filter(Boolean);
}

const sqlIdentifier = /^[a-z]\w{0,62}$/i;
const systemDatabase = /^(postgres|mysql|template\d)$/;

function chooseConnection(needs: readonly ServiceNeed[], { network, ports }: ClusterConfig): Connection {
  const { kind } = needs[0]!;
  const hasPassword = kind.user !== undefined && (!kind.hasOptionalPassword || needs.every(takesPassword));
  const names = needs.flatMap(listDatabases);
  const ownPort = ports[kind.name === 'mesos' ? 'mesos-master' : 'zookeeper'] ?? kind.port;
  return {
    kind,
    host: kind.isOwn ? `leader.${network.domain}` : `${kind.name}.catalog.marathon.${network.domain}`,
    // A command isn't patched, so the entry takes its port.
    port: kind.isOwn ? ownPort : (needs.find(({ variable, port }) => !variable && port)?.port ?? kind.port),
    user: hasPassword ? kind.user! : '',
    password: hasPassword ? formatCatalogPlaceholder({ name: kind.name, member: 'password' }) : '',
    database: names.find((name) => sqlIdentifier.test(name) && !systemDatabase.test(name)) ?? 'app',
  };
}

/** Returns the item of `catalog`, with the options that differ from the entry's defaults. */
function formatEntry({ kind, port, password, database }: Connection, version: string | undefined) {
  const options = {
    ...(version && { version }),
    ...(port !== kind.port && { port }),
    ...(kind.hasOptionalPassword && password === '' && { password }),
    ...(kind.isSql && database !== 'app' && { database }),
  };
  return Object.keys(options).length > 0 ? { entry: kind.name, options } : kind.name;
}

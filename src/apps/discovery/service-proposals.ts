// Proposes a catalog entry, or the cluster's own server, for each server that apps expect and no app provides.
import { isIPv4 } from 'node:net';
import type { ClusterConfig } from '../../config/types.ts';
import { splitWords } from '../../support/text/split-words.ts';
import { groupBy } from '../../support/values/group-by.ts';
import { imagesOf } from '../definitions/image-fields.ts';
import { patchDefinition } from '../definitions/patches.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import { createFinding, patch, setting } from '../preflight/findings.ts';
import { isValidFix } from '../preflight/propose.ts';
import { createServiceFinder } from '../preflight/service-names.ts';
import type { Finding, Fix, Workload } from '../preflight/types.ts';
import type { ComposeService } from './compose.ts';
import { findKindByImage, isOfficialImage, isWellKnownImage, parseImage } from './names.ts';
import { catalogPassword, type ServiceKind } from './service-kinds.ts';
import { listServiceNeeds, type ServiceNeed } from './service-needs.ts';
import { type Connection, findPath, findScheme, listCompanions, rewriteVariables } from './service-variables.ts';

export interface ServiceProposal {
  /** Such as `the catalog's redis`. */
  title: string;
  /** Their fixes are the entry, the aliases and the patches. */
  findings: Finding[];
  /** What the user still has to check. */
  caveats: string[];
  /** The findings that it settles: those of its addresses, and of the secrets that its patches replace. */
  settles(finding: Finding): boolean;
}

export interface ServiceEvidence {
  config: ClusterConfig;
  /** The findings that the rest of the configuration leaves open. */
  unsolved: readonly Finding[];
  /** Finds an app's counterpart in a Compose file. */
  findService(workload: Workload): ComposeService | undefined;
}

export function proposeServices(workloads: readonly Workload[], evidence: ServiceEvidence): ServiceProposal[] {
  const providedPorts = new Set(workloads.flatMap(listProvidedPorts));
  const entries = evidence.config.catalog.map((item) => (typeof item === 'string' ? item : item.entry));
  const isServed = createServedCheck(workloads, evidence);
  const needs = workloads
    .filter(({ spec }) => spec.instances > 0)
    .flatMap((workload) => listServiceNeeds(workload, evidence.findService(workload)))
    .filter((need) => !providedPorts.has(need.kind.port) && !entries.includes(need.kind.name) && !isServed(need))
    .filter((need) => need.variable || canBeAlias(need));
  return [...groupBy(needs, ({ kind }) => kind.name).values()].map((each) => proposeService(each, evidence));
}

/** An image such as `shop-postgres` may run the server or only use it, so the app must also have the server's port. */
function listProvidedPorts({ rawDefinition }: Workload): number[] {
  return imagesOf(rawDefinition).flatMap((image) => {
    const { port } = findKindByImage(image) ?? {};
    const isPlain = isWellKnownImage(image) || splitWords(parseImage(image).name).length === 1;
    return port && (isPlain || new RegExp(`[pP]orts?":\\[?${port}\\b`).test(JSON.stringify(rawDefinition))) ? port : [];
  });
}

const canBeAlias = ({ host }: ServiceNeed) =>
  host !== undefined && !isIPv4(host) && !/(^|\.)localhost$|\.docker\.internal$/.test(host);

/** An address is served if it names an app, or if the preflight check has accepted it. */
function createServedCheck(workloads: readonly Workload[], { unsolved, config }: ServiceEvidence) {
  const findApp = createServiceFinder(workloads);
  const openFields = new Set(unsolved.map(({ app, field }) => `${app} ${field}`));
  return (need: ServiceNeed): boolean => {
    const { host = '', workload, field } = need;
    if (Object.hasOwn(config.network.aliases ?? {}, host)) return true;
    if (!canBeAlias(need)) return need.kind.isOwn === true && /^127\.|localhost/.test(host);
    return host.includes('.')
      ? !openFields.has(`${workload.id} ${field}`)
      : ![undefined, workload].includes(findApp(host));
  };
}

function proposeService(needs: readonly ServiceNeed[], evidence: ServiceEvidence): ServiceProposal {
  const connection = chooseConnection(needs, evidence.config);
  const { kind, host, user, password } = connection;
  const title = kind.isOwn ? `the cluster's own ${kind.name}` : `the catalog's ${kind.name}`;
  const entry = formatEntry(connection, needs, evidence);
  const needsByApp = groupBy(needs, ({ workload }) => workload.id);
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
  const caveats = [...needsByApp]
    .filter(
      ([, own]) => password && (!own.some(takesPassword) || own.some((need) => !need.variable && need.field !== 'id')),
    )
    .map(([app]) => `${app} must log in as ${user} with the password ${password}, which no patch can set everywhere.`);
  const databases = new Set(kind.isSql ? needs.flatMap(listDatabases) : []);
  if (databases.size > 1 || (databases.size === 1 && !databases.has(connection.database)))
    caveats.push(`The entry has one database, ${connection.database}, in place of ${[...databases].join(' and ')}.`);
  return { title, findings, caveats, settles: (finding) => needs.some((need) => settles(need, findings, finding)) };
}

function settles({ workload, host, field, variable }: ServiceNeed, proposed: readonly Finding[], finding: Finding) {
  if (finding.app !== workload.id) return false;
  if (finding.kind === 'address')
    return finding.field === field && (variable !== undefined || finding.problem.includes(host!));
  if (finding.kind !== 'secret') return false;
  const patches = proposed.flatMap(({ app, fix }) => (fix?.type === 'patch' ? { app, ...fix.edits } : []));
  const secrets = usedSecrets(patchDefinition(workload.rawDefinition, workload.id, patches));
  return !secrets.some(({ key }) => finding.field === `secrets[${key}]`);
}

/** MongoDB's password must be in a URL, which also names the database of users. */
function takesPassword({ variable, kind }: ServiceNeed): boolean {
  if (!variable) return false;
  if ((findScheme(variable, kind) ?? 'http') !== 'http') return true;
  return kind.name !== 'mongodb' && listCompanions(variable, kind).some(([, role]) => role === 'password');
}

function listDatabases({ variable, kind }: ServiceNeed): string[] {
  if (!variable) return [];
  const named = listCompanions(variable, kind).flatMap(([name, role]) =>
    role === 'database' ? variable.env[name]! : [],
  );
  return [findPath(variable).slice(1), ...named].filter(Boolean);
}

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
    password: hasPassword ? catalogPassword : '',
    database:
      names.find((name) => /^[a-z]\w{0,62}$/i.test(name) && !/^(postgres|mysql|template\d)$/.test(name)) ?? 'app',
  };
}

/** Returns the item of `catalog`, with the options that differ from the entry's defaults. */
function formatEntry(
  { kind, port, password, database }: Connection,
  needs: readonly ServiceNeed[],
  evidence: ServiceEvidence,
) {
  const peers = needs.flatMap(({ workload }) => [...(evidence.findService(workload)?.peers.values() ?? [])]);
  const version = peers.map(({ image = '' }) => findVersion(image, kind)).find(Boolean);
  const options = {
    ...(version && { version }),
    ...(port !== kind.port && { port }),
    ...(kind.hasOptionalPassword && password === '' && { password }),
    ...(kind.isSql && database !== 'app' && { database }),
  };
  return Object.keys(options).length > 0 ? { entry: kind.name, options } : kind.name;
}

/** SQL differs most between versions, so those entries take the one of the Compose file. */
function findVersion(image: string, kind: ServiceKind): string | undefined {
  const { name, tag } = parseImage(image);
  return kind.isSql && name === kind.name && isOfficialImage(image) ? /^\d+(\.\d+)*/.exec(tag)?.[0] : undefined;
}

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError, exitCodes } from '#support/errors';
import { forgetListedApp } from '../../features/app-index/listed-apps.ts';
import { readDiagnoses } from '../../features/app-state/observe.ts';
import { describeEntryDestination, describeTargetDestination } from '../../features/catalog/destination.ts';
import type { CatalogEntry } from '../../features/catalog/entry.ts';
import { entryNames, isBuiltIn, withEntry } from '../../features/catalog/find.ts';
import {
  entryId,
  findInstalledEntry,
  type InstalledEntry,
  installedEntries,
} from '../../features/catalog/installed.ts';
import { openEntryAddressing, openEntryPorts } from '../../features/catalog/local-ports.ts';
import { getsRandomPassword, parseUrlLogin, randomPassword } from '../../features/catalog/password.ts';
import { prepareEntry } from '../../features/catalog/prepare.ts';
import { catalogGroup } from '../../features/definitions/own-groups.ts';
import { addEntry, entryTimeoutSeconds } from '../../features/deploy/add-entry.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { createSession } from '../../features/recovery/session.ts';
import { startWithLogins, waitForUpdatedApps } from '../../features/recovery/update-logins.ts';
import { withAppLock } from '../../features/targets/app-lock.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { isRestorable } from '../../features/trash/loss.ts';
import { announceLosses } from '../../features/trash/notices.ts';
import { runRemoval } from '../../features/trash/remove.ts';
import { announceCluster } from '../cluster/owner.ts';
import type { Context } from '../commands.ts';
import { readDeployOptions, reportDeployments } from '../deploying/change-apps.ts';
import { confirmOverwrite, confirmRemoval } from '../deploying/confirm-plan.ts';
import { openDestination } from '../deploying/destination.ts';
import { describeOwnUrls } from '../deploying/entry-urls.ts';
import { formatDiagnoses } from '../status/text.ts';
import type { Style } from '../table/spec.ts';
import { formatPage } from '../terminal/page-text.ts';
import { formatTable } from '../terminal/table.ts';
import { confirm } from '../terminal/user-input.ts';

/** `catalog [list|show|add|remove] [ENTRY]`: manages ready-made apps, such as postgres. */
export async function run(context: Context<'catalog'>): Promise<number> {
  const action = context.arguments.action ?? 'list';
  // The title replaces the arguments, which every user of the machine can read.
  if (context.options.set?.some((setting) => setting.startsWith('password='))) process.title = 'devcluster';
  if (action === 'list') return list(context);
  const entry = context.arguments.entry;
  if (entry === undefined)
    throw new DevclusterError('usage', 'USAGE', 'Name an entry of the catalog', {
      hint: adaptCommands`For instance: devcluster catalog ${action} ${(await entryNames())[0]}`,
    });
  if (action === 'show') return withEntry(entry, context, (found) => show(context, found));
  const destination = await openDestination(context);
  return action === 'add' ? add(context, destination, entry) : remove(context, destination, entry);
}

async function show(context: Context<'catalog'>, { page, folder, ...entry }: CatalogEntry): Promise<number> {
  const { output, progress } = context;
  const { style } = output;
  if (getsRandomPassword(entry.options)) entry.options = { ...entry.options, password: randomPassword };
  const options = Object.entries(entry.options).map(([name, value]) => [`  --set ${name}=${value}`]);
  const lines = options.length > 0 ? ['', style.bold('Options, with their defaults'), formatTable(options, style)] : [];
  const pageText = isBuiltIn({ name: entry.name, folder }) ? adaptCommands(page) : page;
  const text = formatPage(pageText || entry.summary || entry.name, Math.min(style.columns, 100), style);
  output.result({ ...entry, folder, page }, [text, ...lines].join('\n'), { isVerbatim: true });
  for (const sentence of await describeOwnUrls(context, { name: entry.name, page })) progress.note(sentence);
  return exitCodes.ok;
}

async function fetchInstalledEntries(
  context: Context<'catalog'>,
  { cluster, marathon }: Destination,
): Promise<InstalledEntry[]> {
  const apps = await marathon.appsWithTasks();
  const onTarget = { domain: 'mesos', taskHost: (host: string) => host };
  return installedEntries(apps, cluster ? await openEntryAddressing(context, cluster.record, apps) : onTarget);
}

async function add(context: Context<'catalog'>, destination: Destination, text: string): Promise<number> {
  const choices = { name: context.options.name, settings: context.options.set ?? [] };
  const options = await readDeployOptions(context, destination);
  const { id, deployed: result } = await addEntry(context, destination, text, {
    ...options,
    timeoutSeconds: context.options.timeout ?? entryTimeoutSeconds,
    wish: choices,
    confirm: (entry) => confirmOverwrite(context, destination, `Add ${entry.id}`, [entry.id]),
  });
  await forgetListedApp(context, destination, id);
  const { cluster } = destination;
  if (cluster) {
    const session = createSession(context, { ...destination, cluster }, options);
    const { updated } = await startWithLogins(session);
    if ('state' in result) await waitForUpdatedApps(session, updated);
  }
  // With --no-wait, the result has no `state`, and the entry has no address to show yet.
  if (!('state' in result) || result.state === 'failed') return reportDeployments(context, [result]);
  const added = (await fetchInstalledEntries(context, destination)).find((entry) => entry.id === id);
  context.output.result(
    { ...added, deployment: result },
    added ? formatAddedEntry(added, text, context.output.style) : '',
  );
  return exitCodes.ok;
}

function formatAddedEntry({ id, urls, options: { password } }: InstalledEntry, entry: string, style: Style): string {
  const rows = urls && [
    ...(urls.here ? [['  from this machine', urls.here]] : []),
    ['  in the cluster', urls.inCluster],
    ...(password && !parseUrlLogin(urls.inCluster) ? [['  password', String(password)]] : []),
  ];
  return [
    `${style.bold(id)} is ready`,
    ...(rows ? [formatTable(rows, style)] : []),
    style.dim(adaptCommands`How to use it: devcluster catalog show ${/\s/.test(entry) ? `'${entry}'` : entry}`),
  ].join('\n');
}

async function remove(context: Context<'catalog'>, destination: Destination, name: string): Promise<number> {
  const { marathon } = destination;
  const id = entryId(name);
  const findOrThrow = async () => {
    const found = findInstalledEntry(await marathon.apps(), id);
    if (found) return found;
    throw new DevclusterError('notFound', 'NOT_ADDED', `There is no ${id}`, {
      hint: adaptCommands('`devcluster catalog` lists what was added.'),
    });
  };
  const installed = await findOrThrow();
  if (destination.cluster) await announceCluster(context);
  const losses = await announceLosses(context, destination, [id]);
  const dataText = losses.every(isRestorable) ? 'move its data to the trash' : 'delete its data';
  const actionText = installed.keepsData ? `Remove ${id} and ${dataText}` : `Remove ${id}`;
  // The user is asked only once: about the data on their own cluster, or about the change on a target.
  if (installed.keepsData && destination.cluster) await confirm(context, `${actionText}?`);
  else await confirmRemoval(context, destination, actionText, [id]);
  const title = `remove ${id}`;
  const options = await readDeployOptions(context, destination);
  const lock = {
    id,
    command: verbatim('devcluster catalog remove'),
    timeoutSeconds: context.options.timeout ?? entryTimeoutSeconds,
  };
  const result = await withAppLock(context, destination, lock, async () => {
    const kind = (await findOrThrow()).isGroup ? 'removeGroup' : 'removeApp';
    return runRemoval(
      context,
      destination,
      { roots: [id], deployment: { title, apps: [], change: { kind, id } }, losses },
      options,
    );
  });
  if (destination.cluster) await openEntryPorts(context, destination.cluster.record);
  return reportDeployments(context, [result], { removedRoots: [id] });
}

/** A row of `catalog list`: a built-in entry, or another entry that was added. --json prints it as it is. */
interface CatalogRow {
  name: string;
  summary: string;
  /** Megabytes. */
  mem?: number;
  /** Why the entry can't be added here. */
  lacks?: string;
  added: InstalledEntry[];
}

/** Finds the entries that were added to the destination. Without a cluster there are none, which is no error. */
async function findAddedEntries(
  context: Context<'catalog'>,
): Promise<{ destination?: Destination; added: InstalledEntry[]; diagnoses?: Diagnosis[] }> {
  try {
    const destination = await openDestination(context);
    const added = await fetchInstalledEntries(context, destination);
    const isSelected = (id: string) => added.some((one) => isIdInGroup(id, one.id));
    const diagnoses = await readDiagnoses(destination, { isSelected });
    // Marathon notices only after a while that a node is down.
    const isHealthy = ({ id, well }: InstalledEntry) => well && !diagnoses.some(({ app }) => isIdInGroup(app, id));
    return { destination, added: added.map((one) => ({ ...one, well: isHealthy(one) })), diagnoses };
  } catch (error) {
    if (!(error instanceof DevclusterError) || !['notFound', 'missing'].includes(error.kind)) throw error;
    if (error.kind === 'missing') context.progress.warn(error.message);
    return { added: [] };
  }
}

async function list(context: Context<'catalog'>): Promise<number> {
  const { destination, added, diagnoses = [] } = await findAddedEntries(context);
  // The addresses are left out, because free ports only matter when an entry is added.
  const entryDestination = destination
    ? { ...describeEntryDestination(context, destination, []), addresses: [] }
    : describeTargetDestination({ name: '', url: '' }, context.env, []);
  const builtInRows = await Promise.all(
    (await entryNames()).map((name) =>
      withEntry(name, context, async (entry): Promise<CatalogRow> => {
        const { summary } = entry;
        const addedInstances = added.filter((each) => each.entry === name);
        const requirements = await prepareEntry(entry, entryDestination).then(
          ({ mem }) => ({ mem }),
          (error: Error) => ({
            lacks: error instanceof DevclusterError ? describeMissingPrerequisite(error) : error.message,
          }),
        );
        return { name, summary, ...requirements, added: addedInstances };
      }),
    ),
  );
  const customEntries = added.filter(({ entry }) => !builtInRows.some(({ name }) => name === entry));
  const all = [
    ...builtInRows,
    ...customEntries.map((one) => ({ name: one.entry ?? one.id, summary: '', added: [one] })),
  ];
  const { style } = context.output;
  const diagnosisLines = formatDiagnoses(diagnoses, style);
  context.output.result(
    all,
    [formatEntries(all, style), ...(diagnosisLines.length > 0 ? ['', ...diagnosisLines] : [])].join('\n'),
  );
  return exitCodes.ok;
}

function describeMissingPrerequisite({ message, details }: DevclusterError): string {
  const { programs, install } = (details ?? {}) as { programs?: string[]; install?: string };
  return programs ? `needs ${programs.join(', ')}${install ? `: ${install}` : ''}` : message;
}

function formatEntries(entries: readonly CatalogRow[], style: Style): string {
  const rows = entries.flatMap(({ name, summary, mem, lacks, added }) => {
    const needs = mem === undefined ? '' : `${mem} MB`;
    if (added.length === 0)
      return [[name, summary, needs, lacks === undefined ? '' : style.dim("can't run here; `add` says why")]];
    return added.map((one) => [one.id.slice(catalogGroup.length + 1), summary, needs, formatState(one, style)]);
  });
  return formatTable([['ENTRY', 'WHAT', 'MEMORY', ''].map(style.bold), ...rows], style);
}

function formatState({ id, well: isHealthy, urls }: InstalledEntry, style: Style): string {
  const state = isHealthy ? style.green('runs') : style.yellow('not ready');
  return [state, urls?.here ?? id].join(' ');
}

// Removes the secrets from a report or a support bundle. A value can only be masked while it is known, so this also leaves
// out what tasks with other secrets have written. A bundle goes to strangers, so it also loses the texts that may be secret.
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { addRemainders, maskSecrets } from '#support/secrets/mask';
import { listUrlPasswords, listUrlTokens, spellOutUrls } from '#support/secrets/url-tokens';
import { listStrings } from '#support/values/list-strings';
import type { MesosClient, TaskState } from '../../clients/mesos.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { findPastValues, listReplacements } from '../../cluster/data/secret-history.ts';
import { createSecretStore, storedValues } from '../../cluster/data/secret-store.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { statePaths } from '../../runtime/paths.ts';
import { listFilledPasswords } from '../definitions/catalog-values.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import {
  findEnvPlaceholderValues,
  findMaskedValues,
  listTextsFromShell,
  mayHaveShellValues,
} from '../definitions/masked-values.ts';
import { listShellValues } from '../definitions/variables.ts';
import { isTaskOf } from '../tasks/app-tasks.ts';
import { isVariableValue, removeDefinitionTexts } from './internal/definition-texts.ts';
import { fetchKnownVersions, type KnownVersion, listGroupMembers } from './internal/known-versions.ts';
import { removeTaskQuotes, type TaskFilter } from './internal/task-quotes.ts';
import { type ClusterPast, mayHaveHadFormerSecret, mayHaveHadShellValue } from './internal/unmaskable-tasks.ts';
import { readRemovedOutput, removedOutputFolder } from './removed-output.ts';

export interface RedactionRequest {
  env: Variables;
  cluster: string;
  /** It is undefined if the cluster doesn't exist, or its record can't be read. */
  record: ClusterRecord | undefined;
  /** The definitions that were being deployed, which Marathon may not have. */
  pending?: readonly Definitions[] | undefined;
  /** Limits the resets whose apps are read; in milliseconds since 1970. */
  since?: number | undefined;
  /** Also removes the values of variables, and the texts and output of the apps that may have values from a shell. */
  isStrict?: boolean;
  onUnreadableSecret?: (error: unknown) => void;
}

/** Tells what is secret in a cluster. */
export interface Redaction {
  secretsDir: string;
  known: readonly string[];
  /** The definitions and settings, which tell by names and positions which other values are secret. */
  context: unknown;
  unmaskableTasks: TaskFilter;
  isStrict: boolean;
}

const requestTimeoutMs = 5000;

/** Never rejects. A task counts as unknown if Marathon or Mesos doesn't respond. */
export async function readRedaction(request: RedactionRequest): Promise<Redaction> {
  const { env, cluster, record, pending = [], isStrict = false } = request;
  const { secretsDir } = statePaths(env).cluster(cluster);
  const store = createSecretStore(secretsDir);
  const clients = record?.plan && createClusterClients(record.plan, requestTimeoutMs);
  const [stored, secrets, replacements, deployed = [], tasks, resets] = await Promise.all([
    storedValues(store, request.onUnreadableSecret ?? publishIgnoredError),
    store.list().catch(fallBackTo([])),
    listReplacements(secretsDir),
    clients && fetchKnownVersions(clients.marathon).catch(fallBackTo([])),
    clients && fetchTasks(clients.mesos).catch(fallBackTo(undefined)),
    readRemovedOutput(removedOutputFolder(env, cluster), request.since).catch(fallBackTo([])),
  ]);
  const versions: KnownVersion[] = [
    ...deployed,
    ...resets.flatMap(({ definitions }) => listGroupMembers(definitions)),
    ...pending.flatMap(allApps).map(({ id, definition }) => ({ id, storedAt: 0, definition })),
  ];
  const definitions = versions.map(({ definition }) => definition);
  const context = { definitions, config: record?.config };
  const shellValues = [
    ...listShellValues(record?.config.variables, env),
    ...pending.flatMap((each) => each.shellValues ?? []),
    ...definitions.flatMap(listTextsFromShell),
    ...(isStrict ? findEnvPlaceholderValues(definitions) : []),
  ];
  // Everything shows an app's id, so a part of it can't be kept secret.
  const isMaskable = (text: string) => !versions.some(({ id }) => id.includes(text));
  const passwords = [
    ...[...stored, ...shellValues].flatMap(listUrlPasswords),
    ...definitions.flatMap(listFilledPasswords),
  ].filter(isMaskable);
  const tokens = listTokens([context, { env: stored }], isStrict)
    .filter(isMaskable)
    // A report has to show names such as that of the database `notes_development`.
    .filter((token) => isStrict || !/^[a-z_]+$/.test(token));
  const past: ClusterPast = {
    versions,
    startTimes: tasks?.startTimes ?? new Map(),
    tasksWithoutShellValues: tasks?.withoutShellValues,
    secrets,
    replacements,
    folders: record?.configFolders,
  };
  return {
    secretsDir,
    known: [...stored, ...addRemainders([...new Set(shellValues)]), ...passwords, ...tokens],
    context,
    unmaskableTasks: selectUnmaskableTasks(past, tasks?.activeIds, isStrict),
    isStrict,
  };
}

/** Redact all parts in one call, so that a secret that is recognised in one of them is removed from all. */
export async function redact<T>(content: T, redaction: Redaction): Promise<T> {
  const { secretsDir, known, context, unmaskableTasks, isStrict } = redaction;
  const remaining = removeTaskQuotes(content, unmaskableTasks);
  // A task may have sent its secret to another app, or a definition may have had a copy.
  const formerSecrets = await findPastValues(
    secretsDir,
    listStrings(remaining).map(({ text }) => text),
  );
  const labelled = [...findMaskedValues(content), ...(isStrict ? findEnvPlaceholderValues(content) : [])];
  const masked = maskSecrets(remaining, { known: [...known, ...formerSecrets, ...labelled], context });
  return isStrict ? removeDefinitionTexts(masked) : masked;
}

/** Removes the quotes of unmaskable tasks from a document that is about to be turned into sentences. */
export function removeUnmaskableQuotes<T>(content: T, { unmaskableTasks }: Redaction): T {
  return removeTaskQuotes(content, unmaskableTasks);
}

interface KnownTasks {
  startTimes: Map<string, number>;
  activeIds: string[];
  withoutShellValues: Set<string>;
}

async function fetchTasks(mesos: MesosClient): Promise<KnownTasks> {
  const state = await mesos.state();
  const frameworks = [...state.frameworks, ...state.completed_frameworks];
  const active = frameworks.flatMap(({ tasks, unreachable_tasks = [] }) => [...tasks, ...unreachable_tasks]);
  const toEntry = ({ id, statuses: [first] }: TaskState) => [id, first ? first.timestamp * 1000 : Date.now()] as const;
  const all = [...frameworks.flatMap((each) => each.completed_tasks), ...active];
  return {
    startTimes: new Map(all.map(toEntry)),
    withoutShellValues: new Set(all.filter((task) => !mayHaveShellValues(task)).map(({ id }) => id)),
    activeIds: active.map(({ id }) => id),
  };
}

/** @param activeIds is undefined if Mesos doesn't respond */
function selectUnmaskableTasks(past: ClusterPast, activeIds: string[] | undefined, isStrict: boolean): TaskFilter {
  const isSelected = (taskId: string) =>
    (isStrict && mayHaveHadShellValue(past, taskId)) || mayHaveHadFormerSecret(past, taskId);
  // An app's present version is the first in the list.
  const findDefinition = (app: string) => past.versions.find(({ id }) => id === app)?.definition ?? {};
  const hasSelected = (app: string) =>
    (isStrict && mayHaveShellValues(findDefinition(app))) ||
    (activeIds?.some((id) => isTaskOf(id, app) && isSelected(id)) ?? (isStrict || past.replacements.length > 0));
  return { isSelected, hasSelected };
}

/**
 * Lists what may be tokens in the URLs of variables.
 * @param isStrict adds all other URLs, and the paths of checks
 */
function listTokens(document: unknown, isStrict: boolean): string[] {
  const isCheckPath = (steps: readonly unknown[]) => steps.at(-1) === 'path' && /Checks?\b/.test(steps.join());
  // An image's name looks like a URL without a scheme.
  const isImage = (steps: readonly unknown[]) => !isVariableValue(steps) && /image/.test(steps.join());
  return listStrings(document)
    .filter(({ steps }) => (isStrict ? !isImage(steps) : isVariableValue(steps)))
    .flatMap(({ steps, text }) => (isCheckPath(steps) ? `http://task/${text}` : [text, spellOutUrls(text)]))
    .flatMap(listUrlTokens);
}

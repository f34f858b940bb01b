import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { maskSecrets } from '#support/secrets/mask';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import type { OperationContext } from '../context.ts';
import type { EntryLogins } from '../definitions/catalog-values.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import type { MustStay } from '../definitions/keep-members.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { validateDefinitions } from '../definitions/validate.ts';
import { checkSecrets } from '../preflight/check-secrets.ts';
import { findProblems } from '../preflight/find-problems.ts';
import { readLoginEnvironment } from '../preflight/login-environment.ts';
import type { AppWarning } from '../preflight/types.ts';
import { assertAgentsReplaceVolumes, assertAgentsSupport } from '../preflight/upstream-agents.ts';
import { describeUpstreamIssues } from '../preflight/upstream-issues.ts';
import { assertMarathonCanLaunch } from '../preflight/upstream-marathon.ts';
import { assertPasswordsMatch, describeSuspectPasswords } from '../preflight/wrong-passwords.ts';
import type { Destination } from '../targets/destination.ts';
import { describeLocalDifferences } from './internal/local-differences.ts';
import { describeUnknownFields } from './internal/unknown-fields.ts';
import { withMaskedOutput } from './masked-output.ts';
import { type Problems, selectProblems, warnOfProblems } from './problems.ts';
import { withProjectApps } from './project-apps.ts';
import { warnOfSharedMounts } from './shared-mounts.ts';
import { assertNoStrictViolations } from './strict.ts';

interface CheckOptions {
  force?: boolean;
  /** The logins that the catalog's entries will have when the definitions are deployed. */
  logins?: EntryLogins | undefined;
  mayLackSecrets?: boolean | undefined;
  /** Chooses the apps and pods that stay although their groups' definitions lack them. */
  mustStay?: MustStay | undefined;
  /** All of the project's files, if the command has read them. */
  project?: readonly Definitions[] | undefined;
}

/**
 * Rejects definitions that can't run at the destination, before any is deployed.
 * @returns what will differ there, for `warnOfProblems`
 * @throws DevclusterError usage / MARATHON_INVALID, UNSUPPORTED_BY_AGENTS, UNSUPPORTED_BY_MARATHON, SECRET_MISSING,
 *   SECRET_NOT_TEXT, STRICT_VIOLATION, WRONG_CATALOG_PASSWORD; missing / NO_SECRETS_THERE
 */
export async function checkDefinitions(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
  { project, ...options }: CheckOptions = {},
): Promise<Problems> {
  const { cluster } = destination;
  return withMaskedOutput(context, definitions, async (masked) => {
    const { findings, warnings } = await withProjectApps(masked, withSharedReadings(destination), project, (withApps) =>
      checkWithPreflight(
        masked,
        withApps,
        definitions,
        () => assertDeployable(masked, withApps, definitions, options),
        options.mustStay,
      ),
    );
    const differences = cluster ? await describeLocalDifferences(cluster, definitions) : [];
    const loginEnvironment = await readLoginEnvironment(masked, destination, definitions, options.logins ?? new Map());
    const suspects = loginEnvironment ? describeSuspectPasswords(definitions, loginEnvironment) : [];
    if (cluster?.record.worktreeOf) await warnOfSharedMounts(masked, cluster.record, definitions);
    return maskSecrets(
      { findings, warnings: [...warnings, ...differences, ...suspects] },
      { known: definitions.flatMap(({ shellValues = [] }) => shellValues), onlyKnown: true },
    );
  });
}

/** Lets the validation and the preflight check share one reading of the apps and pods. */
function withSharedReadings(destination: Destination): Destination {
  const { marathon } = destination;
  let apps: ReturnType<typeof marathon.apps> | undefined;
  let pods: ReturnType<typeof marathon.pods> | undefined;
  const readers = { apps: () => (apps ??= marathon.apps()), pods: () => (pods ??= marathon.pods()) };
  return { ...destination, marathon: { ...marathon, ...readers } };
}

/** Rejects what `checkDefinitions` rejects, without the preflight check. */
export async function assertDeployable(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
  { force = false, mayLackSecrets, logins = new Map(), mustStay }: CheckOptions = {},
): Promise<void> {
  await validateDefinitions(destination.marathon, definitions, { force, mustStay });
  if (destination.cluster) assertAgentsSupport(destination.cluster.plan, definitions);
  if (destination.cluster) assertAgentsReplaceVolumes(destination.cluster.record, definitions);
  await assertMarathonCanLaunch(destination, definitions);
  await assertNoStrictViolations(destination, definitions);
  if (!mayLackSecrets) await checkSecrets(context, destination, definitions);
  const loginEnvironment = await readLoginEnvironment(context, destination, definitions, logins);
  if (loginEnvironment) assertPasswordsMatch(definitions, loginEnvironment);
}

/**
 * Validates definitions and returns their other problems. If they are rejected, it warns of those problems, so that
 * the user learns of all obstacles in one attempt.
 */
export async function checkWithPreflight(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
  validate: () => Promise<void>,
  mustStay?: MustStay,
): Promise<Problems> {
  const rejection = await validate().catch((error: unknown) => {
    if (error instanceof DevclusterError && error.kind === 'usage') return error;
    throw error;
  });
  // A SECRET_MISSING error already names the missing secrets, so they aren't warned of as well.
  const findings = (await findProblems(context, destination, definitions, mustStay)).filter(
    ({ kind }) => kind !== 'secret' || rejection?.code !== 'SECRET_MISSING',
  );
  const warnings = [
    ...(await Promise.all(definitions.map((file) => checkUnknownFields(context, destination, file)))).flat(),
    ...(await describeUpstreamIssues(destination, definitions)),
  ];
  const problems = { findings, warnings };
  if (!rejection) return problems;
  const others = selectProblems(
    problems,
    ({ failsUpstream }) => !failsUpstream || rejection.code !== 'STRICT_VIOLATION',
  );
  warnOfProblems(context.progress, destination, others);
  throw rejection;
}

/** A misspelt field changes no app, so it counts as new if its file was saved after the last change of that file's apps. */
async function checkUnknownFields(
  { cwd, progress }: OperationContext,
  { marathon }: Destination,
  file: Definitions,
): Promise<AppWarning[]> {
  const warnings = describeUnknownFields(file);
  if (warnings.length === 0 || !progress.isTerminal) return warnings;
  const isDeployedSinceSave = await Promise.all([
    stat(resolve(cwd, file.source)),
    fetchDeployedDefinitions(marathon),
  ]).then(
    ([{ mtimeMs }, deployed]) => allApps(file).some(({ id }) => Date.parse(deployed.get(id)?.version ?? '') > mtimeMs),
    fallBackTo(false),
  );
  return warnings.map((warning) => ({ ...warning, mayBeNew: !isDeployedSinceSave }));
}

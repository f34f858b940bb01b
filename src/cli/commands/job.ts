import { megabyte } from '#protocols/devcluster/budgets';
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { EnvironmentVariable } from '#protocols/mesos/types';
import { adaptCommands } from '#support/command-lines';
import { amendError, DevclusterError, messageOf } from '#support/errors';
import { hasPendingInput } from '#support/processes/pending-input';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { createLostNodesQuery } from '../../cluster/status.ts';
import { warnOfOtherCheckout } from '../../features/builds/other-checkout.ts';
import { lookUpLogin, readLogins } from '../../features/catalog/logins.ts';
import {
  fillCatalogValues,
  listCatalogReferences,
  markCatalogValues,
} from '../../features/definitions/catalog-values.ts';
import { folderOf } from '../../features/definitions/local-settings.ts';
import { referenceSecrets } from '../../features/definitions/secret-references.ts';
import { describeAbsent } from '../../features/diagnosis/text.ts';
import { fetchBlockedHint } from '../../features/jobs/blocked-hint.ts';
import { type Job, type JobOptions, jobDefaults, runJob } from '../../features/jobs/job.ts';
import { createImagePull } from '../../features/jobs/job-image.ts';
import { adaptJobSecrets } from '../../features/jobs/job-secrets.ts';
import { formatMemoryHint } from '../../features/jobs/memory-hint.ts';
import { fetchRefusalHint } from '../../features/jobs/refusal-hint.ts';
import { assertNoContainersNeeded } from '../../features/loading/no-containers.ts';
import { checkSecrets, checkSecretsOfTasks } from '../../features/preflight/check-secrets.ts';
import { assertImageOptionFilledIn } from '../../features/preflight/placeholders.ts';
import { jobAdvice } from '../../features/rollout/start-advice.ts';
import { type Destination, requireMesos } from '../../features/targets/destination.ts';
import { failIfClusterRemoved } from '../../features/targets/removed-cluster.ts';
import { servicesOf } from '../../topology/services.ts';
import { withScope } from '../cluster/configuration.ts';
import type { Context } from '../commands.ts';
import { confirmChange, openDestination } from '../deploying/destination.ts';
import { brokenPipeExitCode, createPipeWriter, type PipeWriter } from '../terminal/pipe-writer.ts';
import { canPrompt, confirm } from '../terminal/user-input.ts';

/** `job run -- COMMAND…`: runs a command once, as a task, and exits with its exit code. */
export async function run(context: Context<'job'>): Promise<number> {
  const overflow = new AbortController();
  const stdout = createPipeWriter(process.stdout, maxDiscardedBytes, () => overflow.abort());
  const stderr = createPipeWriter(process.stderr, 0, () => {});
  const signal = AbortSignal.any([context.signal, overflow.signal]);
  const exitCode = await runUntilEnd({ ...context, signal }, { stdout, stderr })
    .catch((error: unknown) => {
      if (!overflow.signal.aborted || error !== overflow.signal.reason) throw error;
      context.progress.note('The job was killed, since nobody reads its output.');
      return brokenPipeExitCode;
    })
    .finally(() => {
      // A pending read of input that the job didn't need would keep this process alive.
      if (context.options.stdin) process.stdin.destroy();
    });
  if (!stdout.fileError) return exitCode;
  const message = `The job's output is incomplete, since it can't be written: ${messageOf(stdout.fileError)}`;
  throw new DevclusterError('deployment', 'JOB_OUTPUT_LOST', message, {
    hint: 'Make room for the file. If the job may run twice, run it again.',
    details: { exitCode },
    cause: stdout.fileError,
  });
}

/** How much a job may write when stdout's reader has gone, as in `job run -- yes | head`; the help states it. */
const maxDiscardedBytes = 10 * megabyte;

type Writers = Record<'stdout' | 'stderr', PipeWriter>;

async function runUntilEnd(context: Context<'job'>, writers: Writers): Promise<number> {
  const command = context.arguments.command;
  const image = context.options.image;
  if (command.length === 0 && image === undefined)
    throw new DevclusterError('usage', 'USAGE', 'There is no command to run', {
      hint: adaptCommands('For instance: devcluster job run -- sh -c "echo hello"'),
    });
  const destination = await openDestination(context);
  if (context.options.app !== undefined && !destination.cluster)
    throw new DevclusterError(
      'usage',
      'USAGE',
      `--app only works on your own cluster, and ${destination.name} is a target`,
      {
        hint: "The job would run with that Marathon's secrets and databases. Pass --target local.",
      },
    );
  if (image !== undefined && !destination.cluster) assertImageOptionFilledIn('--image', [image]);
  if (image !== undefined && destination.cluster?.plan.runtime === 'process')
    await assertNoContainersNeeded(context, [
      { source: '', apps: [{ id: 'the job', container: { docker: { image } } }], groups: [] },
    ]);
  if (context.options.stdin) assertInputSupported(destination);
  const isInputSettled = context.options.stdin || (await warnOfIgnoredInput(context));
  const mesos = await requireMesos(
    destination,
    'Jobs are run by Mesos itself; its Marathon needs --mesos_leader_ui_url.',
  );
  const env = await buildJobEnvironment(context, destination);
  await confirmChange(context, destination, `Run ${command.join(' ') || image}`);
  const job = await createJob(context, destination, env);
  const jsonOutput = { stdout: '', stderr: '' };
  let stderrTail = '';
  let startedId: string | undefined;
  const startedAt = new Date().toISOString();
  const noteRefusals = async () => {
    const { cluster } = destination;
    if (!cluster || !startedId) return;
    const hints = await Promise.all([
      fetchBlockedHint(cluster.plan, job, { output: stderrTail, startedAt }),
      fetchRefusalHint({ ...destination, cluster }, job, startedId),
    ]);
    for (const hint of hints) if (hint) context.progress.note(hint);
  };
  const options: JobOptions = {
    placementTimeoutMs: (context.options.timeout ?? defaultTimeoutSeconds) * 1000,
    signal: context.signal,
    pullImage: createImagePull(context, destination, job),
    async onWaiting(why) {
      const lostNodesText = await describeLostNodes(destination);
      context.progress.note(`The job ${why}${lostNodesText && `; ${lostNodesText}`}.`);
    },
    onStart(id, host) {
      startedId = id;
      context.progress.detail(`${id} on ${host}`);
    },
    mayLackOutput: !destination.cluster,
    async onOutput(data, stream) {
      if (stream === 'stderr') stderrTail = (stderrTail + data.toString()).slice(-keptCharacters);
      if (context.output.json) jsonOutput[stream] += data.toString();
      else
        await writers[stream].write(
          process[stream].isTTY ? sanitizeForTerminal(data.toString(), context.output.color) : data,
        );
    },
  };
  const { taskId, exitCode } = await failIfClusterRemoved(context, destination.cluster, () =>
    runJob(mesos, job, options).catch(async (error: unknown) => {
      // A job whose `fetch` is refused has no exit code.
      if (!context.signal.aborted) await noteRefusals();
      const lostNodesText =
        error instanceof DevclusterError && error.code === 'JOB_NOT_PLACED' && (await describeLostNodes(destination));
      throw lostNodesText ? amendError(error, { hint: `${lostNodesText}.\n${error.hint}` }) : error;
    }),
  );
  // A slow program, as in `pg_dump | devcluster job run`, may have written to the pipe only by now.
  if (!isInputSettled) await warnOfIgnoredInput(context);
  // Only a job without an image can fail for lack of the user's files or programs.
  const mayLackFiles = exitCode !== 0 && image === undefined && !job.app;
  const runtime = mayLackFiles && destination.cluster?.plan.runtime;
  const advice = runtime ? jobAdvice(command, stderrTail, runtime, context.cwd) : formatMemoryHint(job, exitCode);
  if (advice) context.progress.note(advice);
  if (exitCode !== 0) await noteRefusals();
  context.output.result({ task: taskId, exitCode, ...jsonOutput }, '');
  return exitCode;
}

async function createJob(context: Context<'job'>, destination: Destination, env: Job['env']): Promise<Job> {
  const { app, image, cpus, mem, stdin } = context.options;
  const request = { command: context.arguments.command, image, env, input: stdin ? process.stdin : undefined };
  const { cluster } = destination;
  if (app === undefined || !cluster)
    return adaptJobSecrets(cluster?.plan, { ...request, cpus: cpus ?? jobDefaults.cpus, mem: mem ?? jobDefaults.mem });
  const { fetchAppJob } = await import('../../features/jobs/app-job.ts');
  const { assertNoOutsideDatabase, warnOfOutsideDatabases } = await import('../../features/jobs/database-guard.ts');
  const { warnOfJobsForeignEntries } = await import('../../features/jobs/other-cluster-guard.ts');
  const local = { file: cluster.record.configFile };
  const folder = folderOf(context, local);
  const job = await fetchAppJob({ ...destination, cluster }, toAbsoluteId(app), { ...request, cpus, mem, folder });
  await checkSecretsOfTasks(context, destination, job.app);
  if (job.startsInFolder) warnOfOtherCheckout(await withScope(context), local, 'The job runs from');
  await warnOfJobsForeignEntries(context, { ...destination, cluster }, job);
  if (!context.globals.yes && !canPrompt(context))
    await assertNoOutsideDatabase(context, { ...destination, cluster }, job, [], '--yes runs the job all the same.');
  else if (await warnOfOutsideDatabases(context, { ...destination, cluster }, job))
    await confirm(context, 'Run the job, although it could change a database outside this machine?');
  return job;
}

/** Other agents would run the command with empty input. */
function assertInputSupported({ cluster }: Destination): void {
  const agents = cluster
    ? cluster.plan.nodes.flatMap(servicesOf).filter(({ component }) => component === 'mesos-agent')
    : [];
  if (!cluster || agents.some(({ engine }) => engine !== 'embedded'))
    throw new DevclusterError('usage', 'USAGE', '--stdin needs a local cluster with embedded agents', {
      hint: 'Upstream agents give a job no input. Let the job download its data, or put it into the image.',
    });
}

/** Returns whether it has warned. Scripts and CI often leave an unused pipe open, so only data counts as input. */
async function warnOfIgnoredInput({ progress }: Context<'job'>): Promise<boolean> {
  if (!(await hasPendingInput())) return false;
  progress.warn(
    "The job doesn't get the data on standard input. Add --stdin to pass it, or </dev/null to silence this.",
  );
  return true;
}

/** Describes the nodes and agents that are down, with the command that brings them back. Returns '' if all are up. */
async function describeLostNodes({ cluster }: Destination): Promise<string> {
  const lost = cluster && (await createLostNodesQuery(cluster)(true));
  return lost ? describeAbsent([...lost], lost.partitioned) : '';
}

/** How much of the end of a job's stderr is kept for advice. It is enough for a message with its stack trace. */
const keptCharacters = 8000;

/** The help of `job` states this default. */
const defaultTimeoutSeconds = 120;

/** `--env NAME=value`, or only NAME to take the value from this shell; `{{secret.X}}` is a secret of the cluster. */
async function buildJobEnvironment(context: Context<'job'>, destination: Destination): Promise<EnvironmentVariable[]> {
  const variables = (context.options.env ?? []).map((text): [string, string] => {
    const [name = '', ...value] = text.split('=');
    return [name, value.length > 0 ? value.join('=') : (context.env[name] ?? '')];
  });
  const filled = await fillInEntries(destination, Object.fromEntries(variables));
  const { document, secretLocations } = referenceSecrets({ env: filled }, '--env');
  const definitions = [{ source: '--env', apps: [], groups: [], secrets: secretLocations }];
  await checkSecrets(context, destination, definitions, { keepsStored: 'without-source' });
  const { env } = document as { env: Record<string, string | { secret: string }> };
  return Object.entries(env).map(([name, value]) =>
    typeof value === 'string'
      ? { name, value }
      : { name, type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: value.secret } } },
  );
}

/** Fills in `{{catalog.NAME.url}}` and `{{catalog.NAME.password}}`. */
async function fillInEntries({ marathon }: Destination, env: Record<string, string>): Promise<Record<string, string>> {
  const marked = { env: markCatalogValues(env) as Record<string, string> };
  if (listCatalogReferences(marked).length === 0) return env;
  const logins = readLogins(await marathon.apps());
  return fillCatalogValues(marked, (reference) => lookUpLogin(logins, reference, '--env')).env;
}

import { refuseImages } from '../../apps/definitions/definition.ts';
import { referenceSecrets } from '../../apps/definitions/secret-references.ts';
import { type Job, type JobOptions, jobDefaults, runJob } from '../../apps/job.ts';
import { describeAbsent } from '../../apps/troubles/text.ts';
import { askLostNodes } from '../../cluster/status.ts';
import { jobAdvice } from '../../operations/deploy/start-advice.ts';
import { type Destination, mesosAt } from '../../operations/destination.ts';
import { whileItExists } from '../../operations/removed-cluster.ts';
import { checkSecrets } from '../../operations/secrets.ts';
import type { EnvironmentVariable } from '../../protocols/mesos/types.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { confirmChange, openApps } from '../deploying/destination.ts';
import { brokenPipeExitCode, watchReader } from '../terminal/reader.ts';
import { textFor } from '../terminal/style.ts';

/** `job run -- COMMAND…`: runs a command once, as a task, and exits with its exit code. */
export async function run(context: Context<'job'>): Promise<number> {
  const reader = watchReader(process.stdout, readerGraceMs);
  try {
    return await runUntilEnd({ ...context, signal: AbortSignal.any([context.signal, reader.signal]) });
  } catch (error) {
    if (!reader.signal.aborted || error !== reader.signal.reason) throw error;
    context.progress.note('The job was killed, since nobody reads its output.');
    return brokenPipeExitCode;
  } finally {
    reader.close();
  }
}

/** How long a job may go on when stdout's reader has gone, as in `job run -- tail -f x | head`; the help states it. */
const readerGraceMs = 3_000;

async function runUntilEnd(context: Context<'job'>): Promise<number> {
  const command = context.arguments.command;
  const image = context.options.image;
  if (command.length === 0 && image === undefined)
    throw new DevclusterError('usage', 'USAGE', 'There is no command to run', {
      hint: 'For instance: devcluster job run -- sh -c "echo hello"',
    });
  const destination = await openApps(context);
  if (image !== undefined && destination.cluster?.plan.runtime === 'process')
    refuseImages([{ source: '', apps: [{ id: 'the job', container: { docker: { image } } }], groups: [] }]);
  const mesos = await mesosAt(destination, 'Jobs are run by Mesos itself; its Marathon needs --mesos_leader_ui_url.');
  const env = await environment(context, destination);
  await confirmChange(context, destination, `Run ${command.join(' ') || image}`);
  const job: Job = {
    command,
    image,
    env,
    cpus: context.options.cpus ?? jobDefaults.cpus,
    mem: context.options.mem ?? jobDefaults.mem,
  };
  const written = { stdout: '', stderr: '' };
  let lastErrors = '';
  const options: JobOptions = {
    placeWithinMs: (context.options.timeout ?? defaultTimeoutSeconds) * 1000,
    signal: context.signal,
    async onWaiting(why) {
      const down = await whatIsDown(destination);
      context.progress.note(`The job ${why}${down && `; ${down}`}.`);
    },
    onStart: (id, host) => context.progress.detail(`${id} on ${host}`),
    onOutput(text, stream) {
      if (stream === 'stderr') lastErrors = (lastErrors + text).slice(-keptCharacters);
      if (context.output.json) written[stream] += text;
      else process[stream].write(textFor(process[stream], text, context.output.color));
    },
  };
  const { taskId, exitCode } = await whileItExists(context, destination.cluster, () =>
    runJob(mesos, job, options).catch(async (error: unknown) => {
      const down =
        error instanceof DevclusterError && error.code === 'JOB_NOT_PLACED' && (await whatIsDown(destination));
      if (!down) throw error;
      const { kind, code, message, hint, details } = error;
      throw new DevclusterError(kind, code, message, { hint: `${down}.\n${hint}`, details, cause: error });
    }),
  );
  const runtime = exitCode !== 0 && image === undefined && destination.cluster?.plan.runtime;
  const advice = runtime && jobAdvice(command, lastErrors, runtime, context.cwd);
  if (advice) context.progress.note(advice);
  context.output.result({ task: taskId, exitCode, ...written }, '');
  return exitCode;
}

/** The nodes and agents that are down and could run a job, with the command that helps; '' if there are none. */
async function whatIsDown({ cluster }: Destination): Promise<string> {
  const lost = cluster && (await askLostNodes(cluster)(true));
  return lost ? describeAbsent([...lost], lost.partitioned) : '';
}

/** Enough of a job's error output for a message with its stack trace. */
const keptCharacters = 8000;

/** The help of `job` states it. */
const defaultTimeoutSeconds = 120;

/** `--env NAME=value`, or only NAME to take the value from this shell; `{{secret.X}}` is a secret of the cluster. */
async function environment(context: Context<'job'>, destination: Destination): Promise<EnvironmentVariable[]> {
  const variables = (context.options.env ?? []).map((text): [string, string] => {
    const [name = '', ...value] = text.split('=');
    return [name, value.length > 0 ? value.join('=') : (context.env[name] ?? '')];
  });
  const { document, names } = referenceSecrets({ env: Object.fromEntries(variables) }, '--env');
  await checkSecrets(context, destination, [{ source: '--env', apps: [], groups: [], secrets: names }]);
  const { env } = document as { env: Record<string, string | { secret: string }> };
  return Object.entries(env).map(([name, value]) =>
    typeof value === 'string'
      ? { name, value }
      : { name, type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: value.secret } } },
  );
}

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findDevServerUrl } from '#protocols/marathon/app-url';
import { normalizeId } from '#protocols/marathon/definition/path-id';
import { untilAborted } from '#support/async/promises';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { DevclusterError, exitCodes } from '#support/errors';
import { makeFolder, writeFileAtomic } from '#support/files/file-io';
import { warnOfDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { formatEnvFile, listMisreadVariables } from '../../features/intercept/environment.ts';
import { type Interception, withInterception } from '../../features/intercept/intercept.ts';
import { createClusterDestination } from '../../features/targets/destination.ts';
import { currentOwner } from '../../features/temporary/reaper.ts';
import { commandVariable } from '../../features/temporary/run-processes.ts';
import { buildNoProxyVariables } from '../../runtime/no-proxy.ts';
import { statePaths } from '../../runtime/paths.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { fetchAppUrls, formatAppUrls } from '../status/app-urls.ts';
import { assertOnPath, startChildCommand } from '../terminal/child-command.ts';
import { leaveCtrlCToChild } from '../terminal/signals.ts';
import { canPrompt, confirm } from '../terminal/user-input.ts';

/** How long the command gets to exit after a signal, before it and its descendants are ended. */
const exitTimeoutMs = 5000;

/** `intercept APP -- COMMAND…`: exits with the command's exit code. Without a command, it runs until a signal. */
export async function run(context: Context<'intercept'>): Promise<number> {
  const target = await context.targetChoice.findName();
  if (target)
    throw new DevclusterError('usage', 'INTERCEPT_NOT_POSSIBLE', `Apps of ${target} can't be intercepted`, {
      hint: 'Only your own cluster can send its traffic to this machine. Choose it with `--target local`.',
    });
  const id = normalizeId(context.arguments.app);
  const cluster = await openCluster(context);
  await warnOfDaemonMismatch(cluster.context, cluster.record);
  assertOnPath(context.arguments.command, context.env);
  const question = `Intercept ${id}, although your command could change a database outside this machine?`;
  const confirmOutsideDatabase =
    context.globals.yes || canPrompt(context) ? () => confirm(context, question) : undefined;
  const request = { id, command: context.arguments.command, confirmOutsideDatabase };
  return withInterception(context, createClusterDestination(context, cluster), request, async (interception) => {
    const isIntercepted = (each: string) => each === id;
    const [urls, { [id]: devServerUrl }] = await Promise.all([
      fetchAppUrls(cluster.plan, isIntercepted),
      fetchAppUrls(cluster.plan, isIntercepted, findDevServerUrl),
    ]);
    const { style } = context.renderer;
    const ports = interception.ports.map((port, index) => `PORT${index}=${port}`).join(', ');
    if (ports) context.progress.note(`Connections to ${id} now go to 127.0.0.1, ${ports}`);
    if (urls[id]) context.progress.note(formatAppUrls(urls, style));
    if (devServerUrl)
      context.progress.note(`If a development server refuses production's hostname, use ${style.cyan(devServerUrl)}`);
    return context.arguments.command.length > 0
      ? runCommand(context, cluster, interception)
      : writeFileAndWait(context, cluster, id, { ...interception, url: urls[id] });
  });
}

async function runCommand(context: Context<'intercept'>, { plan }: CliCluster, { variables, failed }: Interception) {
  const env = { ...context.env, ...variables, [commandVariable]: JSON.stringify({ owner: currentOwner() }) };
  const noProxy = buildNoProxyVariables(env, { ...plan, addresses: ['127.0.0.1'] });
  const ctrlC = process.stdin.isTTY ? leaveCtrlCToChild() : undefined;
  const signal = AbortSignal.any([context.signal, failed, ...(ctrlC ? [ctrlC.signal] : [])]);
  try {
    if (ctrlC) context.progress.note('Ctrl-C goes to the command. If that keeps running, press it twice.');
    const command = await startChildCommand(context.arguments.command, signal, { ...env, ...noProxy });
    await command.wait(signal);
    if (signal.aborted) await command.wait(createTimeoutSignal(exitTimeoutMs));
    // A server that outlived its launcher would keep the port, and go on with addresses that lead nowhere.
    await command.endProcesses();
    failed.throwIfAborted();
    // Two presses end every command of devcluster with this code.
    return ctrlC?.signal.reason === 'pressed twice' ? exitCodes.interrupted : await command.exitCode;
  } finally {
    ctrlC?.close();
  }
}

async function writeFileAndWait(
  context: Context<'intercept'>,
  { plan }: CliCluster,
  id: string,
  { variables, ports, failed, url }: Interception & { url: string | undefined },
): Promise<number> {
  const folder = statePaths(context.env).cluster(plan.name).interceptDir;
  // Ids contain no underscores, so each app has a file of its own.
  const envFile = join(folder, `${id.slice(1).replaceAll('/', '_')}.env`);
  await makeFolder(folder, 0o700);
  await writeFileAtomic(envFile, formatEnvFile(variables), 0o600);
  try {
    for (const name of listMisreadVariables(variables))
      context.progress.warn(`Some programs may misread ${name} in the file. A command after -- gets it unchanged.`);
    context.progress.note('Start the app with the variables in this file. Ctrl-C ends the interception.');
    context.output.event({ app: id, envFile, ports, url }, envFile, { isVerbatim: true });
    await untilAborted(new Promise(() => {}), AbortSignal.any([context.signal, failed])).catch(() => {});
    failed.throwIfAborted();
    return exitCodes.ok;
  } finally {
    await rm(envFile, { force: true });
  }
}

import type Docker from 'dockerode';
import { parseHostRecord } from '#protocols/devcluster/host-record';
import { abandonedExitCode } from '#protocols/devcluster/port-forwarder';
import { readFirstFile } from '#support/tar/entries';
import { portForwarderName } from '../../components/docker-names.ts';
import type { ClusterPlan, UnitPlan } from '../../topology/types.ts';
import { findFinalErrorInLog } from '../host-log.ts';
import type { UnitFailure } from '../types.ts';
import { containerName, containerPaths, isHost } from './container-specs.ts';
import { ignoreStatuses } from './engine/errors.ts';
import { createLineReader } from './engine/log-stream.ts';

/** 128 and the number of SIGKILL. */
const killedCode = 137;
/** The exit codes of a program that was stopped on request. */
const stoppedCodes = [0, 143];
/** This many of the last log lines are searched, since V8 prints a stack trace after a fatal error. */
const logLineCount = 60;

/** Finds out why containers have exited, from the engine's state and from the files and logs of their node hosts. */
export async function inspectFailures(docker: Docker, plan: ClusterPlan): Promise<UnitFailure[]> {
  const units = plan.nodes.flatMap((node) => node.units);
  const failures = await Promise.all(
    units.map((unit) => failureOf(docker.getContainer(containerName(plan, unit)), unit)),
  );
  const found = failures.flatMap((failure) => failure ?? []);
  if (found.length === 0 || !(await isAbandoned(docker, plan))) return found;
  // The forwarder leaves the same traces on a container as `node kill` does.
  return found.map((failure) =>
    failure.cause === 'killed' || (failure.cause === 'unknown' && failure.exitCode === killedCode)
      ? { unit: failure.unit, restart: failure.restart, cause: 'unknown', isAbandoned: true }
      : failure,
  );
}

/** Whether the port forwarder has stopped the cluster for lack of its job. */
async function isAbandoned(docker: Docker, plan: ClusterPlan): Promise<boolean> {
  if (!plan.portForwarder?.isTunneled) return false;
  const forwarder = await ignoreStatuses(docker.getContainer(portForwarderName(plan.name)).inspect(), 404);
  return forwarder?.State.Status === 'exited' && forwarder.State.ExitCode === abandonedExitCode;
}

async function failureOf(container: Docker.Container, unit: UnitPlan): Promise<UnitFailure | undefined> {
  const inspection = await ignoreStatuses(container.inspect(), 404);
  if (!inspection) return { unit: unit.id, restart: 'none', cause: 'removed' };
  const { State, RestartCount, HostConfig } = inspection;
  const restart = restartStateOf(State);
  // Upstream programs exit routinely, as when they lose leadership. A start on request resets the restart count.
  const wasHostRestarted = isHost(unit) && Boolean(RestartCount);
  const isRunning = restart === 'done';
  const hasFailed = isRunning ? wasHostRestarted : !stoppedCodes.includes(State.ExitCode);
  if (!hasFailed) return undefined;
  const unitAndRestart = { unit: unit.id, restart } as const;
  // Only devcluster removes the restart policy from a node host's container, so this SIGKILL came from a command.
  if (State.ExitCode === killedCode && HostConfig.RestartPolicy?.Name === 'no' && isHost(unit) && restart === 'none')
    return { ...unitAndRestart, cause: 'killed' };
  const crash = isHost(unit) ? await crashOf(container, isRunning) : undefined;
  if (crash) return { ...unitAndRestart, cause: 'internal-error', ...crash };
  if (isRunning) return { ...unitAndRestart, cause: 'unknown' };
  return { ...unitAndRestart, ...classifyExit(inspection) };
}

function classifyExit({ State, HostConfig }: Docker.ContainerInspectInfo): Omit<UnitFailure, 'unit' | 'restart'> {
  const exitCode = State.ExitCode;
  if (exitCode === killedCode && State.OOMKilled) return { cause: 'out-of-memory', exitCode };
  // Docker doesn't restart a container that it has killed on request.
  const mayBeOutOfMemory = exitCode === killedCode && State.Restarting && Boolean(HostConfig.Memory);
  return { cause: 'unknown', exitCode, ...(mayBeOutOfMemory && { mayBeOutOfMemory }) };
}

function restartStateOf({ Restarting, Running }: Docker.ContainerInspectInfo['State']): UnitFailure['restart'] {
  if (Restarting) return 'pending';
  return Running ? 'done' : 'none';
}

async function crashOf(container: Docker.Container, isRunning: boolean) {
  const file = await container
    .getArchive({ path: containerPaths.pidFile })
    .then(readFirstFile)
    .catch(() => undefined);
  const record = file && parseHostRecord(file.toString('utf8'));
  if (isRunning || record?.end === 'crashed') return record?.crash;
  const log = await container.logs({ stdout: true, stderr: true, timestamps: true, tail: logLineCount });
  return findFinalErrorInLog(createLineReader()(log).map(({ text }) => text.replace(/^[a-z-]+ \| /, '')));
}

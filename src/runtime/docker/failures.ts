import type Docker from 'dockerode';
import type { ClusterPlan, UnitPlan } from '../../plan/types.ts';
import { parseHostRecord } from '../../protocols/host-record.ts';
import { findFinalErrorInLog } from '../host-log.ts';
import type { UnitFailure } from '../types.ts';
import { containerName, containerPaths, isHost } from './container-specs.ts';
import { readFirstFile } from './engine/archive.ts';
import { ignoreStatuses } from './engine/errors.ts';
import { createLineReader } from './engine/log-stream.ts';

/** 128 and the number of SIGKILL. */
const killedCode = 137;
/** The exit codes of a program that was stopped on request. */
const stoppedCodes = [0, 143];
/** V8 prints a stack trace after a fatal error. */
const readLines = 60;

/** Finds out why containers have exited, from the engine's state and from the files and logs of their node hosts. */
export async function inspectFailures(docker: Docker, plan: ClusterPlan): Promise<UnitFailure[]> {
  const units = plan.nodes.flatMap((node) => node.units);
  const found = await Promise.all(units.map((unit) => failureOf(docker.getContainer(containerName(plan, unit)), unit)));
  return found.flatMap((failure) => failure ?? []);
}

async function failureOf(container: Docker.Container, unit: UnitPlan): Promise<UnitFailure | undefined> {
  const found = await ignoreStatuses(container.inspect(), 404);
  if (!found) return { unit: unit.id, restart: 'none', cause: 'removed' };
  const { State, RestartCount, HostConfig } = found;
  const restart = restartStateOf(State);
  // Upstream programs exit routinely, as when they lose leadership. A start on request resets the restart count.
  if (restart === 'done' ? !isHost(unit) || !RestartCount : stoppedCodes.includes(State.ExitCode)) return undefined;
  const known = { unit: unit.id, restart } as const;
  // Only devcluster takes the restart policy from a host's container.
  if (State.ExitCode === killedCode && HostConfig.RestartPolicy?.Name === 'no' && isHost(unit) && restart === 'none')
    return { ...known, cause: 'killed' };
  const crash = isHost(unit) ? await crashOf(container, restart === 'done') : undefined;
  if (crash) return { ...known, cause: 'internal-error', ...crash };
  if (restart === 'done') return { ...known, cause: 'unknown' };
  const isOutOfMemory = State.OOMKilled && State.ExitCode === killedCode;
  return { ...known, cause: isOutOfMemory ? 'out-of-memory' : 'unknown', exitCode: State.ExitCode };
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
  const log = await container.logs({ stdout: true, stderr: true, timestamps: true, tail: readLines });
  return findFinalErrorInLog(createLineReader()(log).map(({ text }) => text.replace(/^[a-z-]+ \| /, '')));
}

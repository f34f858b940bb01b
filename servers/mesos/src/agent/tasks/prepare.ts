import { messageOf } from '#support/errors';
import type { Clock } from '#support/time/clock';
import type { CommandLauncher } from '../processes/commands.ts';
import type { ProcessScans } from '../processes/scans.ts';
import type { Fetcher } from '../sandbox/fetcher.ts';
import type { TrustedAliases } from './alias-trust.ts';
import type { ProcessEnvironment, ResolveSecret } from './environment.ts';
import type { TaskProber } from './probe.ts';
import type { TaskSpec } from './task-spec.ts';

/** What an agent needs to run tasks. */
export interface TaskTools {
  clock: Clock;
  scans: ProcessScans;
  commands: CommandLauncher;
  prober: TaskProber;
  fetcher: Fetcher;
  /** Resolves once an isolated cluster's list is in force, and at once in other clusters. */
  waitForRouter(signal: AbortSignal): Promise<void>;
  /** @returns undefined unless the cluster has `https://` aliases */
  readTrustedAliases(): Promise<TrustedAliases | undefined>;
  /** Returns the variables by which a process of the node reaches and trusts those. @param own the task's variables */
  prepareProcessTrust(own: ProcessEnvironment): Promise<ProcessEnvironment>;
  resolveSecret: ResolveSecret;
  /** The secret values that tasks were given. A task keeps its value when the secret is changed or removed. */
  resolvedSecrets: ReadonlySet<string>;
  workDir: string;
  /** How long to wait for a task or executor of the agent's previous run. */
  reregistrationTimeoutMs: number;
  /** The uid and gid for a user's tasks; undefined: the agent's own. @throws for an unknown user */
  userIds(user: string, signal: AbortSignal): Promise<{ uid: number; gid: number } | undefined>;
  /** Makes the user the owner of a prepared sandbox. */
  chownTree(directory: string, user: { uid: number; gid: number }, signal: AbortSignal): Promise<void>;
}

/**
 * Creates the sandbox and fetches the task's files. Every task and executor begins here, so here it waits for the router.
 * @param volumes adds the task's volumes before its URIs are fetched
 * @returns the sandbox's owner, if that isn't the agent's own user
 * @throws Error with a message for the task's status
 */
export async function prepareSandbox(
  tools: TaskTools,
  spec: Pick<TaskSpec, 'directory' | 'makeSandbox' | 'user' | 'command' | 'containerId'>,
  signal: AbortSignal,
  volumes?: () => Promise<void>,
): Promise<{ uid: number; gid: number } | undefined> {
  const { directory, command } = spec;
  await spec.makeSandbox();
  await tools.waitForRouter(signal);
  const user = await tools.userIds(spec.user, signal).catch((error) => {
    // A framework's own user may exist only where the framework runs.
    if (command.user !== undefined || signal.aborted) throw error;
    return undefined;
  });
  await volumes?.();
  const uris = command.uris ?? [];
  if (uris.length > 0)
    await tools.fetcher.fetch({ uris, sandbox: directory, user: spec.user, signal }).catch((error) => {
      throw new Error(`Failed to fetch all URIs for container '${spec.containerId}': ${messageOf(error)}`);
    });
  if (user) await tools.chownTree(directory, user, signal);
  return user;
}

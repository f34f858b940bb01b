// Loads a project and starts its cluster. A failed build must leave an existing cluster as it was, so only the nodes of a new
// one start beside the builds. That cluster then stays, as after a failed deployment, since others may have used it meanwhile.

import { DevclusterError } from '#support/errors';
import { type ClusterContext, createClusterContext } from '../../cluster/context.ts';
import { chooseRuntimeAndEngine, wouldTunnel } from '../../cluster/up/choose-runtime.ts';
import { assertRuntimeIsKept } from '../../cluster/up/config-changes.ts';
import { findRemoteEngineError } from '../../cluster/up/remote-engine.ts';
import { applyStoredOverrides } from '../../cluster/up/stored-overrides.ts';
import { type UpOptions, type UpResult, up } from '../../cluster/up.ts';
import { resolveEngine } from '../../config/defaults.ts';
import type { OperationContext } from '../context.ts';
import type { Project, ProjectOptions } from './project.ts';

export type LoadAndStartOptions = UpOptions & Pick<ProjectOptions, 'selection'>;

/**
 * Invalid definitions and missing secrets are reported before anything is started, and a failed start stops the builds.
 * @returns once both have ended; `project` rejects if a build has failed beside the start
 */
export async function loadAndStart(
  given: OperationContext,
  options: LoadAndStartOptions,
  createContext: (context: OperationContext) => ClusterContext = createClusterContext,
): Promise<{ project: Promise<Project | undefined>; started: UpResult; clusterContext: ClusterContext }> {
  const failure = new AbortController();
  const context = { ...given, signal: AbortSignal.any([given.signal, failure.signal]) };
  const clusterContext = createContext(context);
  const accepted = Promise.withResolvers<Pick<Project, 'findNeeds'>>();
  const loading = loadConfiguredProject(context, clusterContext, options, accepted.resolve);
  const start = async () => {
    const project = await Promise.race([accepted.promise, loading]);
    return up(clusterContext, { ...options, findNeeds: project?.findNeeds });
  };
  const starting = start();
  await Promise.allSettled([loading, starting.catch((error: unknown) => failure.abort(error))]);
  return { project: loading, started: await starting, clusterContext };
}

/**
 * Reads the configured apps and catalog entries, and builds their images. Returns undefined if there are none.
 * @param startEarly is called before the builds, if the nodes may start beside them
 */
async function loadConfiguredProject(
  context: OperationContext,
  clusterContext: ClusterContext,
  { loaded, selection }: LoadAndStartOptions,
  startEarly: ProjectOptions['onAccepted'],
): Promise<Project | undefined> {
  const { file } = loaded;
  // Recorded settings only repair the nodes: this folder and this shell aren't the project's.
  if (loaded.isRecorded || loaded.config.apps.length + loaded.config.catalog.length === 0) return undefined;
  const stored = await clusterContext.records.read(loaded.config.name);
  const config = { ...loaded.config, runtime: applyStoredOverrides(loaded, stored).runtime };
  if (stored) assertRuntimeIsKept(stored, config);
  const { loadProject } = await import('./project.ts');
  const { foreseeSecrets } = await import('./foresee-secrets.ts');
  const checkBeforeBuilds: ProjectOptions['checkBeforeBuilds'] = (definitions, mayGetFiles) =>
    foreseeSecrets(context, { loaded, stored, mayGetFiles }, definitions);
  const options = { apps: config.apps, configFile: file, selection, checkBeforeBuilds };
  const load = (containers: boolean, onAccepted?: ProjectOptions['onAccepted']) =>
    loadProject(context, config, { ...options, containers, onAccepted });
  if (config.apps.length === 0) return load(false);
  const docker = await clusterContext.detectDocker(config);
  // The settings of single components may only fit the engine that an existing cluster has.
  const engine = docker?.available ? resolveEngine(config, stored?.engine) : config.engine;
  // The question is where the apps would run if they had images.
  const { runtime } = chooseRuntimeAndEngine({ ...config, engine, needs: { docker: 'images' } }, docker);
  if (runtime === 'process') return load(false);
  if (stored?.runtime === 'process' && wouldTunnel(config, docker)) return load(false);
  // No image is built in a daemon that `up` is going to refuse.
  const refusal = await findRemoteEngineError(clusterContext, loaded, stored);
  if (!refusal) return load(true, stored ? undefined : startEarly);
  return load(false).catch((error: unknown) => {
    throw error instanceof DevclusterError && error.code === 'NO_CONTAINERS' ? refusal : error;
  });
}

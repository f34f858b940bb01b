// Finds out what in a project can't start without Docker. It runs no command, builds nothing and fetches nothing.

import { join } from 'node:path';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { assertDockerSuits } from '../../cluster/up/choose-runtime.ts';
import { canRunWithoutDocker } from '../../cluster/up/docker-fallback.ts';
import { applyStoredOverrides } from '../../cluster/up/stored-overrides.ts';
import { isIsolated } from '../../config/isolation.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { readProjectFiles } from '../app-index/read-files.ts';
import { findEntryNeedingDocker } from '../catalog/configured-entries.ts';
import type { OperationContext } from '../context.ts';
import { projectNames } from '../definitions/files.ts';
import { describeFolderNeed } from '../definitions/runtime-needs.ts';
import { imagesOf } from '../definitions/shape.ts';

/**
 * @param loaded undefined if the configuration is invalid
 * @param record the cluster's record, if the cluster or its kept data exists
 * @returns the first thing that needs Docker, such as `the image of /web`
 */
export async function findDockerNeed(
  context: OperationContext,
  loaded: LoadedConfig | undefined,
  record: ClusterRecord | undefined,
): Promise<string | undefined> {
  if (record?.runtime === 'docker') return `its existing cluster '${record.name}'`;
  if (!loaded) return undefined;
  const config = applyStoredOverrides(loaded, record);
  if (isIsolated(config)) return '`network.allowed`';
  if (!canRunWithoutDocker({ ...config, runtime: 'auto' })) return 'the upstream programs';
  const need = (await findImageUse(context, config)) ?? (await findEntryNeedingDocker(context, config.catalog));
  return need ?? (config.runtime === 'docker' ? 'isolation, unless it has `runtime: process`' : undefined);
}

/** `onboard` also deploys the folder's own definition, which `up` doesn't check. @throws DevclusterError NEEDS_LOCAL_PROCESSES */
export async function assertDefinitionSuitsRuntime(
  { env }: OperationContext,
  config: ClusterConfig,
  file: string,
): Promise<void> {
  const { apps } = await readProjectFiles({ ...config, apps: [file] }, env);
  const definitions = { source: file, apps: apps.map(({ id, definition }) => ({ ...definition, id })), groups: [] };
  assertDockerSuits(config, { process: describeFolderNeed([definitions]) });
}

async function findImageUse({ cwd, env }: OperationContext, config: ClusterConfig): Promise<string | undefined> {
  const configured = await readProjectFiles(config, env);
  // `onboard` also deploys the folder's own definition.
  const own = await readProjectFiles({ ...config, apps: projectNames.map((name) => join(cwd, name)) }, env);
  const app = [...configured.apps, ...own.apps].find(({ definition }) => imagesOf(definition).length > 0);
  if (app) return `the image of ${app.id}`;
  // An item of `build` also reveals the image of an app that a command prints.
  return config.build?.length ? 'the images under `build`' : undefined;
}

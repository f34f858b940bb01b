import type { RuntimeKind } from '../config/types.ts';
import type { Progress } from '../support/logging/progress.ts';
import { statePaths } from './paths.ts';
import type { Runtime } from './types.ts';

export interface RuntimeOptions {
  /**
   * XDG_STATE_HOME and HOME determine the state folder. PATH, JAVA_HOME and ZOOKEEPER_HOME determine where upstream
   * programs are found. DOCKER_HOST and the other variables of the `docker` command determine the Docker engine.
   */
  env: Readonly<Record<string, string | undefined>>;
  progress?: Progress;
}

/**
 * Creates the runtime of this kind, and loads only that one.
 * @throws DevclusterError missing if this version or machine doesn't support it
 */
export async function createRuntime(kind: RuntimeKind, options: RuntimeOptions): Promise<Runtime> {
  if (kind === 'docker') {
    const { createDockerRuntime } = await import('./docker/index.ts');
    return createDockerRuntime({ ...options, paths: statePaths(options.env) });
  }
  const { createProcessRuntime } = await import('./process/index.ts');
  return createProcessRuntime({ paths: statePaths(options.env), env: options.env });
}

import { type ConfigSources, loadConfig, loadScope, type ScopedConfig } from '../../config/load.ts';
import type { Scope } from '../../config/scope.ts';
import type { CommandContext } from '../table/spec.ts';

type Flags = NonNullable<ConfigSources['flags']>;

/** Where the configuration comes from: its file, variables and the command line. */
export function configSources({ cwd, env, globals }: CommandContext, flags: Flags = {}): ConfigSources {
  return {
    cwd,
    env,
    file: globals.config,
    flags: { name: globals.cluster, ...flags },
    keepsProjectCluster: async (location, own) =>
      (await import('../../features/project/owner.ts')).keepsProjectCluster(env, location, own),
  };
}

export function readConfiguration(context: CommandContext, flags: Flags = {}): Promise<ScopedConfig> {
  return loadConfig(configSources(context, flags));
}

/** Returns the command's checkout, configuration file and cluster. @throws DevclusterError usage */
export async function resolveScope(context: CommandContext): Promise<Scope> {
  return context.scope ?? loadScope(configSources(context));
}

/** Resolves the scope for all further steps of a command. @throws DevclusterError usage */
export async function withScope<C extends CommandContext>(context: C): Promise<C & { scope: Scope }> {
  return { ...context, scope: await resolveScope(context) };
}

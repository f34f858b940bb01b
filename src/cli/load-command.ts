import type { CommandModule } from './spec.ts';

/** The bundler includes every file that matches, and evaluates only the one that is asked for. */
export function loadCommand(name: string): Promise<CommandModule> {
  return import(`./commands/${name}.ts`);
}

import { clusterEnvironment } from '../../cluster/environment.ts';
import { describe } from '../../cluster/status.ts';
import { entryVariables } from '../../operations/environment.ts';
import { pastProxy } from '../../runtime/past-proxy.ts';
import { fishWord, shellWord } from '../../support/shell-word.ts';
import type { Context } from '../commands.ts';
import { openCluster } from '../open-cluster.ts';

/** `env`: prints what tools and tests need to find the cluster. */
export async function run(context: Context<'env'>): Promise<void> {
  const { record, plan, runtime } = await openCluster(context);
  const { endpoints } = await describe(record, runtime);
  const addresses = plan.nodes.map(({ site }) => site.address);
  const variables: Record<string, string> = {
    ...(endpoints?.marathon ? await entryVariables(plan).catch(() => ({})) : {}),
    ...clusterEnvironment(plan, endpoints),
    ...pastProxy(context.env, { ...plan, addresses }),
  };
  const shell = context.options.shell ?? guessShell(context.env.SHELL);
  const lines = Object.entries(variables).map(([name, value]) => assignment(shell, name, value));
  context.output.result(variables, lines.join('\n'));
}

function guessShell(path: string | undefined): string {
  return path?.endsWith('/fish') ? 'fish' : 'sh';
}

function assignment(shell: string, name: string, value: string): string {
  if (shell === 'dotenv') return `${name}=${value}`;
  return shell === 'fish' ? `set -gx ${name} ${fishWord(value)};` : `export ${name}=${shellWord(value)}`;
}

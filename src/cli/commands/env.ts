import { catalogVariables } from '../../apps/catalog/installed.ts';
import { clusterEnvironment } from '../../cluster/environment.ts';
import { describe } from '../../cluster/status.ts';
import { taskHost } from '../../plan/task-address.ts';
import { pastProxy } from '../../runtime/past-proxy.ts';
import { fishWord, shellWord } from '../../support/shell-word.ts';
import { openCluster } from '../open-cluster.ts';
import { type CommandContext, textOption } from '../spec.ts';

/** `env`: prints what tools and tests need to find the cluster. */
export async function run(context: CommandContext): Promise<void> {
  const { record, plan, runtime, marathon } = await openCluster(context);
  const { endpoints } = await describe(record, runtime);
  const apps = endpoints?.marathon ? await marathon.appsWithTasks().catch(() => []) : [];
  const reaching = { domain: plan.domain, taskHost: (host: string) => taskHost(plan, host) };
  const addresses = plan.nodes.map(({ site }) => site.address);
  const variables = {
    ...catalogVariables(apps, reaching),
    ...clusterEnvironment(plan, endpoints),
    ...pastProxy(context.env, { ...plan, addresses }),
  };
  const shell = textOption(context, 'shell') ?? guessShell(context.env.SHELL);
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

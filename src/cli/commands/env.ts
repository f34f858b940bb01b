import { askTroubles } from '../../apps/troubles/ask.ts';
import { clusterEnvironment } from '../../cluster/environment.ts';
import { askLostNodes, describe } from '../../cluster/status.ts';
import { describeMissingUdp } from '../../cluster/udp-check.ts';
import { entryVariables } from '../../operations/environment.ts';
import { isWithin } from '../../protocols/marathon/definition/path-id.ts';
import { pastProxy } from '../../runtime/past-proxy.ts';
import { fishWord, shellWord } from '../../support/shell-word.ts';
import type { Context } from '../commands.ts';
import { reportOf } from '../errors.ts';
import { explain } from '../explain.ts';
import { type CliCluster, openCluster } from '../open-cluster.ts';

/** `env`: prints what tools and tests need to find the cluster. */
export async function run(context: Context<'env'>): Promise<void> {
  const cluster = await openCluster(context);
  const { record, plan, runtime } = cluster;
  const { endpoints } = await describe(record, runtime);
  const addresses = plan.nodes.map(({ site }) => site.address);
  const variables: Record<string, string> = {
    ...(endpoints?.marathon ? await variablesOfEntries(context, cluster) : {}),
    ...clusterEnvironment(plan, endpoints),
    ...pastProxy(context.env, { ...plan, addresses }),
  };
  const missingUdp = variables.MESOS_DNS_SERVER && (await describeMissingUdp(plan));
  if (missingUdp) context.progress.note(`MESOS_DNS_SERVER: ${missingUdp.title}.`);
  const shell = context.options.shell ?? guessShell(context.env.SHELL);
  const lines = Object.entries(variables).map(([name, value]) => assignment(shell, name, value));
  context.output.result(variables, lines.join('\n'));
}

/** Returns the variables with the addresses of catalog entries, and warns of each one that is left out. */
async function variablesOfEntries(context: Context<'env'>, cluster: CliCluster): Promise<Record<string, string>> {
  const { plan, marathon, mesos } = cluster;
  try {
    return await entryVariables(plan, async (missing) => {
      const troubles = await askTroubles(marathon, mesos, plan, askLostNodes(cluster)).catch(() => []);
      for (const { name, id } of missing) {
        const { app = id, sentence = 'no task runs' } = troubles.find((each) => isWithin(each.app, id)) ?? {};
        context.progress.warn(`${name} is left out. ${app}: ${sentence}`);
      }
    });
  } catch (error) {
    const { message, hint = '' } = reportOf(await explain(error, context)).document.error;
    context.progress.warn(`Addresses of catalog entries, if there are any, are left out. ${message}. ${hint}`);
    return {};
  }
}

function guessShell(path: string | undefined): string {
  return path?.endsWith('/fish') ? 'fish' : 'sh';
}

function assignment(shell: string, name: string, value: string): string {
  if (shell === 'dotenv') return `${name}=${value}`;
  return shell === 'fish' ? `set -gx ${name} ${fishWord(value)};` : `export ${name}=${shellWord(value)}`;
}

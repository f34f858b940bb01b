import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { quoteFishWord, quoteShellWord } from '#support/processes/shell-quoting';
import { clusterEnvironment } from '../../cluster/access/environment.ts';
import { describeMissingUdp } from '../../cluster/dns/udp-check.ts';
import { inspectCluster } from '../../cluster/status.ts';
import { readDiagnoses } from '../../features/app-state/observe.ts';
import { fetchEntryVariables } from '../../features/project/environment.ts';
import { createClusterDestination } from '../../features/targets/destination.ts';
import { buildNoProxyVariables } from '../../runtime/no-proxy.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { toErrorReport } from '../failures/errors.ts';
import { explainRootCause } from '../failures/root-cause.ts';

/** `env`: prints what tools and tests need to find the cluster. */
export async function run(context: Context<'env'>): Promise<void> {
  const cluster = await openCluster(context, { allowsIncompatibleNodes: true });
  const { record, plan, runtime } = cluster;
  const { endpoints } = await inspectCluster(record, runtime);
  const addresses = plan.nodes.map(({ allocation }) => allocation.address);
  const variables: Record<string, string> = {
    ...(endpoints?.marathon ? await fetchCatalogVariables(context, cluster) : {}),
    ...clusterEnvironment(plan, endpoints),
    ...buildNoProxyVariables(context.env, { ...plan, addresses }),
  };
  // No tunnel carries UDP, so every CI job would get this note.
  const missingUdp = variables.MESOS_DNS_SERVER && !plan.portForwarder?.isTunneled && (await describeMissingUdp(plan));
  if (missingUdp) context.progress.note(`MESOS_DNS_SERVER: ${missingUdp.title}.`);
  const shell = context.options.shell ?? guessShell(context.env.SHELL);
  const lines = Object.entries(variables).map(([name, value]) => formatAssignment(shell, name, value));
  context.output.result(variables, lines.join('\n'), { isVerbatim: true });
}

/** Returns the variables with the addresses of catalog entries, and warns of each one that is left out. */
async function fetchCatalogVariables(context: Context<'env'>, cluster: CliCluster): Promise<Record<string, string>> {
  try {
    return await fetchEntryVariables(context, cluster.record, async (missing) => {
      const diagnoses = await readDiagnoses(createClusterDestination(context, cluster)).catch(() => []);
      for (const { name, id } of missing) {
        const { app = id, sentence = 'no task runs' } = diagnoses.find((each) => isIdInGroup(each.app, id)) ?? {};
        context.progress.warn(`${name} is left out. ${app}: ${sentence}`);
      }
    });
  } catch (error) {
    const { message, hint = '' } = toErrorReport(await explainRootCause(error, context)).document.error;
    context.progress.warn(`Addresses of catalog entries, if there are any, are left out. ${message}. ${hint}`);
    return {};
  }
}

function guessShell(path: string | undefined): string {
  return path?.endsWith('/fish') ? 'fish' : 'sh';
}

function formatAssignment(shell: string, name: string, value: string): string {
  if (shell === 'dotenv') return `${name}=${value}`;
  return shell === 'fish' ? `set -gx ${name} ${quoteFishWord(value)};` : `export ${name}=${quoteShellWord(value)}`;
}

// Passes the shell's proxies and certificates to the embedded agents; see #protocols/devcluster/fetch-settings.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type FetchSettings,
  keepFetchSettingsVariable,
  selectProxyVariables,
} from '#protocols/devcluster/fetch-settings';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { messageOf } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { Variables } from '#support/processes/variables';
import { dockerHostName, nodeContainerName } from '../components/docker-names.ts';
import type { ClusterPlan } from '../topology/types.ts';
import { fileError } from './allocation/file-error.ts';
import { statePaths } from './paths.ts';
import type { Runtime, RuntimeOptions } from './types.ts';

/** Makes a runtime store the fetcher's settings before it starts an embedded agent's unit, and at no other time. */
export function withFetchSettings<R extends Pick<Runtime, 'start'>>(runtime: R, options: RuntimeOptions): R {
  if (options.env[keepFetchSettingsVariable]) return runtime;
  // Units that start at the same time share one write.
  const writes = new Map<ClusterPlan, Promise<void>>();
  const start: Runtime['start'] = async (plan, unit) => {
    const agent = unit.services.find(({ component, engine }) => component === 'mesos-agent' && engine === 'embedded');
    if (agent) {
      await writes.getOrInsertComputed(plan, () =>
        storeFetchSettings(plan, agent.env, options).finally(() => writes.delete(plan)),
      );
    }
    await runtime.start(plan, unit);
  };
  return { ...runtime, start };
}

async function storeFetchSettings(plan: ClusterPlan, agentEnv: Variables, options: RuntimeOptions): Promise<void> {
  const file = join(statePaths(options.env).cluster(plan.name).folder, nodeFiles.fetchSettings);
  const shellVariables = selectProxyVariables(options.env);
  const { http_proxy, https_proxy } = { ...shellVariables, ...selectProxyVariables(agentEnv) };
  const certificates = await readCertificates(agentEnv, options);
  const settings: FetchSettings = {
    ...((http_proxy || https_proxy) && { shellVariables, clusterHosts: listClusterHosts(plan) }),
    ...(certificates && { certificates }),
  };
  const text = JSON.stringify(settings);
  try {
    // Empty settings replace the file instead of removing it, so that they also replace the copies in containers.
    if (text !== ((await readTextIfExists(file)) ?? '{}')) await writeFileAtomic(file, text);
  } catch (error) {
    throw fileError(error, file);
  }
}

/** Reads the files on the host machine, which containers can't see. Private keys in them are left out. */
async function readCertificates(agentEnv: Variables, { env, progress }: RuntimeOptions): Promise<string> {
  const readFileOf = async (variable: string) => {
    const path = agentEnv[variable] ?? env[variable];
    try {
      return path ? await readFile(path, 'utf8') : '';
    } catch (error) {
      // The shell's variable may be meant for other programs, and many clusters never download anything.
      if (agentEnv[variable]) progress?.warn(`The agents' ${variable} is ignored: ${messageOf(error)}`);
      return '';
    }
  };
  const texts = await Promise.all(['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE'].map(readFileOf));
  return [...new Set(texts.join('\n').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g))].join('\n');
}

function listClusterHosts({ name, domain, nodes, runtime }: ClusterPlan): string[] {
  const addresses = nodes.map(({ allocation }) => allocation.address);
  const dockerNames = [dockerHostName, ...nodes.flatMap((node) => [node.name, nodeContainerName(name, node.name)])];
  return [...new Set([`.${domain}`, ...addresses, ...(runtime === 'docker' ? dockerNames : [])])];
}

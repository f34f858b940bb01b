import { entryNames } from '../../features/catalog/find.ts';
import { createSecretStore } from '../../features/secrets/store.ts';
import { openSnapshotStore } from '../../features/snapshots/store.ts';
import { readTargets, targetsFile } from '../../features/targets/targets.ts';
import { componentsIn } from '../../plan/services.ts';
import { pageEndpoints } from '../../protocols/components.ts';
import { httpJson } from '../../support/http/client.ts';
import { resolveClusterName, resolveProjectName, toClusterContext } from '../cluster/open-cluster.ts';
import type { CommandContext, NameKind } from '../table/spec.ts';

/** The user is waiting while typing, so services that take longer are ignored. */
const requestTimeoutMs = 80;

/** Lists the existing names of a kind, for shell completion. After any error the list is empty. */
export async function listCompletionNames(context: CommandContext, kind: NameKind): Promise<string[]> {
  try {
    // Shells insert the names without quotes, so names with special characters are left out.
    return (await findNames(context, kind)).filter((name) => /^[\w./:-]+$/.test(name));
  } catch {
    return [];
  }
}

async function findNames(context: CommandContext, kind: NameKind): Promise<string[]> {
  const { records } = toClusterContext(context);
  switch (kind) {
    case 'clusters':
      return await records.names();
    case 'targets':
      return ['local', ...Object.keys((await readTargets(targetsFile(context.env))).targets)];
    case 'entries':
      return await entryNames();
    case 'snapshots':
      return openSnapshotStore(context.env, await resolveProjectName(context)).listNames();
    case 'secrets': {
      const store = createSecretStore(records.paths.cluster(await resolveClusterName(context)).secretsDir);
      return (await store.list()).map(({ name }) => name);
    }
    default: {
      const plan = (await records.read(await resolveClusterName(context)))?.plan;
      if (!plan) return [];
      const nodes = plan.nodes.map(({ name }) => name);
      if (kind === 'nodes') return nodes;
      if (kind === 'services') return [...nodes, ...componentsIn(plan)];
      const apps = await fetchAppIds(plan.endpoints.marathon);
      if (kind === 'apps') return apps;
      if (kind === 'pages') return [...pageEndpoints.filter((page) => plan.endpoints[page].length > 0), ...apps];
      return [...nodes, ...(kind === 'logs' ? componentsIn(plan) : []), ...apps];
    }
  }
}

/** Fetches the app ids from all Marathon instances at once, and uses the first response. */
async function fetchAppIds(urls: readonly string[]): Promise<string[]> {
  const requests = urls.map(async (url) => {
    const { json } = await httpJson<{ apps: { id: string }[] }>(`${url}/v2/apps`, { timeoutMs: requestTimeoutMs });
    if (!json) throw new Error('no answer');
    return json.apps.map(({ id }) => id);
  });
  return (await Promise.any(requests)).sort();
}

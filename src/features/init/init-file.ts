import { settings } from '../../config/settings.ts';
import type { ClusterConfig } from '../../config/types.ts';

/** The settings that `init` writes, from its options, its prompts or the defaults. */
export type InitSettings = Pick<ClusterConfig, 'name' | 'runtime' | 'engine' | 'samples'> & { nodes: number };

export const lenientSetting = 'strict: false # only warns of what Marathon 1.11 would refuse, ignore or never finish';

export const isolateComment =
  '# In Docker, apps reach only the outside hosts that `network.allowed` lists. Local processes can reach production.';

/**
 * Returns the text of a new devcluster.yml, with a comment for every setting. Default values are commented out, because
 * they would otherwise also apply to `run`, which has other defaults.
 */
export function formatInitFile(chosen: InitSettings): string {
  const line = (key: Exclude<keyof InitSettings, 'name' | 'runtime'>) =>
    `${chosen[key] === settings[key].default ? '# ' : ''}${key}: ${chosen[key]}`;
  return `# The cluster of this folder; \`devcluster up\` makes it. Every key may be left out.
version: 1
name: ${chosen.name}

# How many nodes; or a list of them, each with name, cpus, mem, disk, attributes, ports.
${line('nodes')}

# Where services run: docker (isolated containers), or process (local processes, which can reach production).
runtime: ${chosen.runtime}
# Server implementation: mesos (the upstream programs), embedded (devcluster's own), or auto.
${line('engine')}
# Timeouts and intervals: development, or production (the upstream programs' own).
# timing: development

# Whether a new cluster gets the sample apps.
${line('samples')}

# What apps need beside them; \`devcluster catalog\` lists what there is.
# catalog: [postgres]

# Files or folders with Marathon definitions that \`up\` deploys.
# apps:
#   - marathon.json
# ${lenientSetting}

${isolateComment}

# Secrets by name, which apps refer to with {{secret.NAME}}; each is read from a file or a variable.
# secrets:
#   DB_PASSWORD: { env: DB_PASSWORD }
#   TLS_KEY: { file: secrets/tls.key }

# What differs for a component on all nodes: env, flags, engine, version, image.
# components:
#   marathon:
#     flags: { max_instances_per_offer: 20 }

# Seconds to wait.
# timeouts: { up: 120, service: 60, deployment: 120 }

# MB for each output file of a task; MB and number of ended tasks' sandboxes on each node.
# budgets: { output: 100, endedSandboxes: 2000, endedSandboxCount: 1000, trash: 5000, trashDays: 7 }
`;
}

/** Converts a folder's name to a valid name for a cluster. */
export function toClusterName(folder: string): string {
  const plain = folder
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^[^a-z]+|-+$/g, '')
    .slice(0, 31)
    .replace(/-+$/, '');
  return plain || 'dev';
}

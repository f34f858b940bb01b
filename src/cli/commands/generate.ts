import { readFileSync, statSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { toYaml } from '#support/text/yaml-writer';
import { nodeDefaults } from '../../config/settings.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { readConfiguration } from '../cluster/configuration.ts';
import { openCluster, toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { writeNewFile } from '../terminal/output.ts';

/** A generated file, and its form for --json. */
interface GeneratedFile {
  document: unknown;
  text: string;
  /** Further files that the generated file needs, with paths relative to it. */
  companionFiles?: readonly { path: string; content: Buffer; mode: number }[];
}

/** `generate WHAT`: prints what devcluster would run, or writes it to files. */
export async function run(context: Context<'generate'>): Promise<void> {
  const what = context.arguments.what;
  if (context.options.inNodes && what !== 'inventory')
    throw new DevclusterError('usage', 'USAGE', `generate ${what} has no --in-nodes`, {
      hint: adaptCommands('Only `devcluster generate inventory` does.'),
    });
  if (what === 'kubernetes') return (await import('../exports/kubernetes.ts')).generateKubernetes(context);
  if (context.arguments.file.length + (context.options.app ?? []).length > 0)
    throw new DevclusterError('usage', 'USAGE', `generate ${what} takes no definitions`, {
      hint: adaptCommands('Only `devcluster generate kubernetes` does; --output names the file to write.'),
    });
  const { document, text, companionFiles = [] } = await generators[what]!(context);
  const file = context.options.output;
  if (file === undefined) {
    if (companionFiles.length > 0)
      throw new DevclusterError('usage', 'USAGE', `${companionFiles.length} more files belong beside this one`, {
        hint: 'Name a file with --output; the others are written into its folder.',
      });
    return context.output.result(document, text, { isVerbatim: true });
  }
  await writeNewFile(context, file, text);
  for (const { path, content, mode } of companionFiles) {
    const target = resolve(context.cwd, dirname(file), path);
    await mkdir(dirname(target), { recursive: true });
    await writeFile(target, content, { mode });
  }
  context.output.result({ file }, `Wrote ${file}.`);
}

const generators: Readonly<Record<string, (context: Context<'generate'>) => Promise<GeneratedFile>>> = {
  /** The configuration as it would be used, with all defaults. */
  async config(context) {
    const loaded = await readConfiguration(context);
    // The output becomes a devcluster.yml, in which nobody has chosen `auto`.
    const config = { ...loaded.config, runtime: loaded.raw.runtime ?? 'docker' };
    const document = toFileFormat(config, nodeDefaults.ports);
    // In Docker, the default number of task ports can be lower, so the file only states it for local processes.
    const file = config.runtime === 'process' ? document : toFileFormat(config);
    const heading = '# devcluster.yml; schema/devcluster.schema.json of the package describes every key.';
    return { document, text: `${heading}\n${toYaml(file)}` };
  },
  /** The cluster for docker-compose, to run without devcluster. */
  async compose(context) {
    const { config, file } = await readConfiguration(context);
    const { buildComposeProject } = await import('../../cluster/compose.ts');
    const { document, files } = await buildComposeProject(toClusterContext(context), config, context.env, {
      configFolder: file && dirname(file),
      replacedText: readReplacedFile(context),
    });
    const heading = `# The cluster '${config.name}' for docker-compose; see docs/production/generate.md of devcluster.`;
    return { document, text: `${heading}\n${toYaml(document)}`, companionFiles: files };
  },
  /** The cluster's nodes for Ansible. */
  async inventory(context) {
    const { plan } = await openCluster(context);
    const { buildInventory } = await import('../exports/inventory.ts');
    const { inNodes = false } = context.options;
    const document = buildInventory(plan, { inNodes });
    if (plan.runtime === 'docker' && !inNodes)
      context.progress.warn(
        "With this inventory, Ansible runs tasks on this machine. To run them in the nodes' containers, add --in-nodes.",
      );
    const heading = `# Ansible inventory of the cluster '${plan.name}': ansible-playbook -i inventory.yml …`;
    return { document, text: `${heading}\n${toYaml(document)}` };
  },
};

/** Reads the file that `--output` names, if it exists. A device or a pipe isn't read. */
function readReplacedFile({ cwd, options: { output } }: Context<'generate'>): string | undefined {
  if (output === undefined) return undefined;
  const path = resolve(cwd, output);
  return valueOr(() => (statSync(path).isFile() ? readFileSync(path, 'utf8') : undefined), undefined);
}

/** Converts the configuration to the form of its file. */
function toFileFormat({ nodes, components, ...config }: ClusterConfig, defaultPorts?: number): Record<string, unknown> {
  // The file says with `loadBalancer` whether the cluster has that component.
  const settings = { ...components, 'load-balancer': { ...components['load-balancer'], leftOut: undefined } };
  return {
    version: 1,
    ...config,
    nodes: nodes.map(({ taskPorts, ...node }) => ({ ...node, ports: taskPorts ?? defaultPorts })),
    components: Object.fromEntries(
      // Components without any settings are left out.
      Object.entries(settings).filter(([, component]) => JSON.stringify(component) !== '{"env":{},"flags":{}}'),
    ),
  };
}

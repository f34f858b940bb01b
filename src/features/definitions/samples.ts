import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Json } from '#support/values/map-strings';
import type { GroupInput } from '../../clients/marathon.ts';

/** Values for the templates of the sample apps. */
export interface SampleValues {
  cluster: { name: string; domain: string };
  /** The path of the Node.js binary, as tasks see it. */
  node: string;
  /** The folder of the samples' files, as tasks see it. */
  samplesDir: string;
  /** How many nodes can run one task each. */
  nodes: number;
  /** Megabytes of memory on the smallest node. */
  leastMem?: number;
  /**
   * An image with Node.js and the samples' files, for agents that have neither. Without it, samples run as plain
   * processes.
   */
  image?: string | undefined;
}

export const samplesGroup = '/samples';

/** @param templatesDir the package's templates folder */
export async function sampleDefinitions(templatesDir: string, values: SampleValues): Promise<GroupInput> {
  const file = join(templatesDir, 'samples', 'samples.json');
  const parsed = JSON.parse(await readFile(file, 'utf8')) as Json;
  // Handlebars is slow to load, and most users of this file only need `samplesGroup`.
  const { renderStrings } = await import('./template.ts');
  const rendered = renderStrings(parsed, { ...values, marathon: { name: 'marathon' } }, file) as unknown as GroupInput;
  const apps = (rendered.apps as SampleApp[]).map((app) =>
    // `hello` runs at most once on each node, so more instances could never be placed.
    app.id === 'hello' ? { ...app, instances: Math.min(app.instances ?? 1, values.nodes) } : app,
  );
  const group = { ...rendered, apps } as SampleGroup;
  if (values.image !== undefined) return inContainers(group, values.image) as GroupInput;
  return ((values.leastMem ?? fullSizeNodeMb) < fullSizeNodeMb ? withLessMemory(group) : group) as GroupInput;
}

interface SampleApp {
  id: string;
  instances?: number;
  mem: number;
  healthChecks?: { protocol: string; delaySeconds?: number }[];
  args?: [node: string, program: string];
}

interface SampleGroup {
  id: string;
  apps?: SampleApp[];
  groups?: SampleGroup[];
}

/** Megabytes that a node needs for all samples as they are declared, with room to replace them. */
const fullSizeNodeMb = 512;

/**
 * Halves the memory of the Node.js samples, so that they fit on small nodes. The limit isn't enforced for processes.
 */
function withLessMemory({ apps = [], groups = [], ...rest }: SampleGroup): SampleGroup {
  return {
    ...rest,
    apps: apps.map((app) => (app.args ? { ...app, mem: app.mem / 2 } : app)),
    groups: groups.map(withLessMemory),
  };
}

/** Converts the Node.js samples to Docker apps. Marathon checks them, since an upstream agent may lack curl. */
function inContainers({ apps = [], groups = [], ...rest }: SampleGroup, image: string): SampleGroup {
  return {
    ...rest,
    apps: apps.map((app) =>
      app.args
        ? {
            ...app,
            healthChecks: (app.healthChecks ?? []).map(({ delaySeconds: _, ...check }) => ({
              ...check,
              protocol: 'HTTP',
            })),
            networks: [{ mode: 'host' }],
            container: { type: 'DOCKER', docker: { image } },
          }
        : app,
    ),
    groups: groups.map((group) => inContainers(group, image)),
  };
}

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
  return mapNodeApps({ ...rendered, apps } as SampleGroup, (app) => adaptNodeApp(app, values)) as GroupInput;
}

interface SampleApp {
  id: string;
  instances?: number;
  mem: number;
  healthChecks?: object[];
  args?: [node: string, program: string];
}

interface SampleGroup {
  id: string;
  apps?: SampleApp[];
  groups?: SampleGroup[];
}

/** Megabytes that a node needs for all samples as they are declared, with room to replace them. */
const fullSizeNodeMb = 512;

/** Changes the samples that are written in Node.js. */
function mapNodeApps(
  { apps = [], groups = [], ...rest }: SampleGroup,
  change: (app: SampleApp) => SampleApp,
): SampleGroup {
  return {
    ...rest,
    apps: apps.map((app) => (app.args ? change(app) : app)),
    groups: groups.map((group) => mapNodeApps(group, change)),
  };
}

function adaptNodeApp(app: SampleApp, { image, leastMem = fullSizeNodeMb }: SampleValues): SampleApp {
  const changeChecks = (fields: object) => (app.healthChecks ?? []).map((check) => ({ ...check, ...fields }));
  if (image !== undefined) {
    const container = { networks: [{ mode: 'host' }], container: { type: 'DOCKER', docker: { image } } };
    // Marathon checks these apps, since an upstream agent may lack curl.
    return { ...app, healthChecks: changeChecks({ protocol: 'HTTP' }), ...container };
  }
  return {
    ...app,
    // The limit isn't enforced for processes, so the samples can declare less to fit on small nodes.
    mem: leastMem < fullSizeNodeMb ? app.mem / 2 : app.mem,
    // With production timing, an agent would otherwise wait for 15 s.
    healthChecks: changeChecks({ delaySeconds: 0 }),
  };
}

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { SampleValues } from '../apps/definitions/samples.ts';
import { servicesOf } from '../plan/services.ts';
import type { ClusterPlan, Site } from '../plan/types.ts';
import type { Runtime } from '../runtime/types.ts';
import { packageRoot } from '../support/package-root.ts';

/** The package's templates. */
export const templatesDir = join(packageRoot(), 'templates');

export async function sampleValues(
  plan: ClusterPlan,
  site: Site,
  runtime: Pick<Runtime, 'samplesImage'>,
): Promise<SampleValues> {
  const realAgents = plan.nodes.some((node) =>
    servicesOf(node).some(({ component, engine }) => component === 'mesos-agent' && engine === 'mesos'),
  );
  const image = realAgents ? await runtime.samplesImage?.() : undefined;
  // The cluster may have been started by a devcluster or Node.js that was moved since.
  const orOwn = (path: string, own: string) => (plan.runtime === 'process' && !existsSync(path) ? own : path);
  return {
    cluster: { name: plan.name, domain: plan.domain },
    node: orOwn(site.nodeBinary, process.execPath),
    samplesDir: orOwn(site.samplesDir, join(templatesDir, 'samples')),
    nodes: plan.nodes.length,
    image,
  };
}

import { mkdir } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { normalizeId } from '#protocols/marathon/definition/path-id';
import { DevclusterError } from '#support/errors';
import { maskSecrets } from '#support/secrets/mask';
import type { Json } from '#support/values/map-strings';
import { formatCatalogPlaceholder, listCatalogReferences } from '../../features/definitions/catalog-values.ts';
import { allApps, toDefinitions } from '../../features/definitions/definition.ts';
import { listMaskedValues } from '../../features/definitions/masked-values.ts';
import type { RenderedDefinitions } from '../../features/definitions/render.ts';
import { extractDefinitions } from '../../features/definitions/responses.ts';
import { completeDefinitions } from '../../features/kubernetes/complete.ts';
import { toKubernetes } from '../../features/kubernetes/convert.ts';
import { unbuiltImage } from '../../features/kubernetes/names.ts';
import { fileOf, kustomization, manifestText } from '../../features/kubernetes/text.ts';
import { configuredValues } from '../../features/loading/cluster-values.ts';
import { loadDefinitions } from '../../features/loading/load.ts';
import { readConfiguration } from '../cluster/configuration.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import { listDefinitions } from '../deploying/plan-options.ts';
import { writeNewFile } from '../terminal/output.ts';

/** `generate kubernetes [FILE|FOLDER…]`: converts apps to manifests, and warns of what behaves differently there. */
export async function generateKubernetes(context: Context<'generate'>): Promise<void> {
  const apps = context.options.app ?? [];
  const fromFiles = apps.length === 0 || context.arguments.file.length > 0;
  const definitions = [
    ...(fromFiles ? await loadDefinitionFiles(context) : []),
    ...(await fetchRunningApps(context, apps)),
  ];
  const completed = await completeDefinitions(definitions);
  const converted = toKubernetes(completed.definitions, completed.warnings);
  const warnings = converted.flatMap((each) => each.remarks.map(({ app, field, text }) => ({ app, field, text })));
  for (const { app, field, text } of warnings) context.progress.warn(`${app}: ${field}: ${text}`);
  const folder = context.options.output;
  const manifests = converted.flatMap((each) => each.manifests);
  if (folder === undefined)
    return context.output.result({ manifests, remarks: warnings }, converted.map(manifestText).join('---\n'), {
      isVerbatim: true,
    });
  const files = [
    ...converted.map((each) => ({ path: fileOf(each), text: manifestText(each) })),
    { path: 'kustomization.yaml', text: kustomization(converted) },
  ];
  for (const { path, text } of files) {
    await mkdir(resolve(context.cwd, folder, dirname(path)), { recursive: true });
    await writeNewFile(context, join(folder, path), text);
  }
  context.output.result(
    { files: files.map(({ path }) => join(folder, path)), remarks: warnings },
    `Wrote ${files.length} files. Next: kubectl apply -k ${folder}`,
  );
}

async function loadDefinitionFiles(context: Context<'generate'>): Promise<RenderedDefinitions[]> {
  const { config, file } = await readConfiguration(context);
  const { definitions } = await loadDefinitions(context, {
    paths: await listDefinitions(context),
    commandSettings: { file, timeouts: config.timeouts },
    cluster: configuredValues(config),
    ignoredVariables: config.variables,
    containers: true,
    image: (file) => unbuiltImage(basename(dirname(resolve(context.cwd, file)))),
    lenient: true,
  });
  for (const file of definitions) {
    const [reference] = listCatalogReferences(allApps(file));
    if (reference)
      throw new DevclusterError(
        'usage',
        'TEMPLATE_ERROR',
        `${file.source}: Kubernetes has nothing to fill in for ${formatCatalogPlaceholder(reference)}`,
        {
          hint: 'Write the value for Kubernetes into the file, and set the placeholder with `patches` in devcluster.yml.',
        },
      );
  }
  return definitions;
}

/** Fetches the definitions of running apps and pods from the cluster or the target. */
async function fetchRunningApps(context: Context<'generate'>, ids: readonly string[]) {
  if (ids.length === 0) return [];
  const { marathon, name } = await openDestination(context);
  const pods = await marathon.pods();
  return Promise.all(
    ids.map(async (given) => {
      const id = normalizeId(given);
      const pod = pods.find(({ spec }) => spec.id === id)?.spec;
      const definition = extractDefinitions((pod ?? (await marathon.app(id))) as unknown as Json);
      const shellValues = listMaskedValues(definition);
      if (shellValues.length > 0) context.progress.warn(`${id}: fields with values from your shell are masked`);
      return toDefinitions(name, maskSecrets(definition, { known: shellValues, onlyKnown: true }));
    }),
  );
}

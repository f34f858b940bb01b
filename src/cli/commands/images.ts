import { dirname } from 'node:path';
import { components } from '#protocols/devcluster/components';
import { DevclusterError } from '#support/errors';
import { createRecordStore } from '../../cluster/state/record.ts';
import {
  chooseSuitableImageSet,
  findImageSetProblems,
  imageSetOf,
  imageSets,
  listNeededImages,
  type NeededImage,
  readCgroupVersion,
} from '../../components/image-sets.ts';
import { appImages } from '../../features/builds/image.ts';
import { type DockerEngine, openEngine } from '../../runtime/docker/engine/engine.ts';
import { chooseClusterdTag } from '../../runtime/docker/images/clusterd-tag.ts';
import { embeddedRepository, imageLabel } from '../../runtime/docker/images/embedded-image.ts';
import { ensureImages } from '../../runtime/docker/images/ensure.ts';
import { megabytes } from '../../runtime/docker/images/layers.ts';
import { readPins } from '../../runtime/docker/images/lock-file.ts';
import { type OwnImages, type OwnTag, pruneImages } from '../../runtime/docker/images/prune.ts';
import { findImage } from '../../runtime/docker/images/pull.ts';
import { pinsFileIn, statePaths } from '../../runtime/paths.ts';
import { readConfiguration } from '../cluster/configuration.ts';
import type { Context } from '../commands.ts';
import { settingValues } from '../table/setting-options.ts';
import { formatTable } from '../terminal/table.ts';

/** One image for nodes is enough, since such images are quick to rebuild. */
const nodeImagesKept = 1;

/** `images [list|pull|prune]`: manages the Docker images of upstream programs, nodes and apps. */
export async function run(context: Context<'images'>): Promise<void> {
  switch (context.arguments.action ?? 'list') {
    case 'pull':
      return pull(context);
    case 'prune':
      return prune(context);
    default:
      return list(context);
  }
}

/** Selects the images of the upstream programs, according to the configuration, the options and the Docker engine. */
async function selectImages(context: Context<'images'>, engine: DockerEngine, policy?: 'missing') {
  const { config, file } = await readConfiguration(context, settingValues('images', context.options));
  const [{ arch }, info] = await Promise.all([engine.version(), engine.info()]);
  const traits = { arch, cgroups: readCgroupVersion(info) };
  const suitableSet = chooseSuitableImageSet(traits);
  const set = imageSetOf(config, suitableSet);
  const configFolder = file === undefined ? undefined : dirname(file);
  const request = { config, configFolder, imageSet: suitableSet, policy, signal: context.signal };
  const record = await createRecordStore(context.env)
    .read(config.name)
    .catch(() => undefined);
  const clusterdTag = record?.allocation?.imageSet
    ? record.allocation.clusterdTag
    : await engine.with((docker) => chooseClusterdTag(docker, context.env, request));
  return {
    images: listNeededImages(config, config.engine === 'embedded' ? 'embedded' : 'mesos', suitableSet, clusterdTag),
    set,
    traits,
    pinsFile: pinsFileIn(configFolder, statePaths(context.env)),
  };
}

async function list(context: Context<'images'>): Promise<void> {
  const engine = openEngine(context.env);
  const { images, set, traits, pinsFile } = await selectImages(context, engine);
  const pins = await readPins(pinsFile);
  const rows = await engine.with((docker) =>
    Promise.all(
      images.map(async ({ component, reference }) => {
        const localImage = await findImage(docker, reference);
        const pinned = pins[reference];
        return { component, reference, here: localImage !== undefined, ...localImage, ...(pinned ? { pinned } : {}) };
      }),
    ),
  );
  const problems = findImageSetProblems(set, traits);
  const embedded = components
    .filter((component) => component !== 'load-balancer')
    .filter((component) => !images.some((image) => image.component === component));
  const { style } = context.output;
  const { tried } = imageSets[set];
  const text = [
    `${style.bold(`Image set '${set}'`)}: ${imageSets[set].summary}`,
    '',
    formatTable(
      [
        ['COMPONENT', 'IMAGE', 'HERE', 'PINNED'].map((title) => style.dim(title)),
        ...rows.map((row) => [
          row.component,
          row.reference,
          row.bytes === undefined ? style.yellow('no') : `${megabytes(row.bytes)} MB, ${row.platform}`,
          row.pinned?.slice(7, 19) ?? '–',
        ]),
      ],
      style,
      '  ',
    ),
    ...(embedded.length > 0 ? ['', `  Embedded: ${embedded.join(', ')}`] : []),
    ...(problems.length > 0 ? ['', `${style.yellow('Does not suit this Docker host')}: ${problems.join('; ')}.`] : []),
    '',
    tried === undefined
      ? `${style.yellow('Never run anywhere')}: in a clone of devcluster \`npm run test:real -- --set ${set}\` tries it.`
      : `  Tried ${tried}.`,
    '',
    ...Object.entries(imageSets)
      .filter(([name]) => name !== set)
      .map(([name, other]) =>
        style.dim(`  --set ${name}: ${other.summary}${other.tried === undefined ? ' (never run anywhere)' : ''}`),
      ),
  ].join('\n');
  context.output.result({ set, problems, tried: tried ?? null, images: rows, embedded }, text);
}

async function pull(context: Context<'images'>): Promise<void> {
  const engine = openEngine(context.env);
  const { images, set, pinsFile } = await selectImages(context, engine, 'missing');
  if (images.length === 0)
    throw new DevclusterError('usage', 'NO_IMAGES', 'This configuration runs no upstream programs', {
      hint: 'Set engine: mesos, for the cluster or a component, or leave `engine` out.',
    });
  const update = context.options.update === true;
  const platform = context.options.platform;
  const ensured = await engine.with((docker) =>
    ensureImages(docker, {
      images,
      // An image for another platform has the same name, so a local image with that name may be the wrong one.
      policy: update || platform !== undefined ? 'always' : 'missing',
      pinsFile,
      update,
      platform,
      progress: context.progress,
      signal: context.signal,
      env: context.env,
    }),
  );
  const pulled = ensured.filter((image) => image.pulled);
  context.output.result(
    { set, lockFile: pinsFile, images: ensured },
    pulled.length === 0
      ? `All images of ${describeSet(set, images)} are already pulled.`
      : `${pulled.length} of ${ensured.length} images were pulled; their digests are pinned in ${pinsFile}.`,
  );
}

function describeSet(set: string, images: readonly NeededImage[]): string {
  // An image is `own` if the user chose it in the configuration.
  return images.every(({ own }) => own) ? 'the configuration' : `the set '${set}'`;
}

async function prune(context: Context<'images'>): Promise<void> {
  const engine = openEngine(context.env);
  const requested = context.options.keep;
  const [label = ''] = imageLabel.split('=');
  const kinds: OwnImages[] = [
    { label, repository: () => embeddedRepository, keep: requested ?? nodeImagesKept },
    { ...appImages, keep: requested ?? appImages.keep },
  ];
  const { removed, freed, notRemoved, kept } = await engine.with((docker) => pruneImages(docker, kinds));
  for (const { tag, reason } of notRemoved) context.progress.warn(`${tag.reference} was not removed: ${reason}`);
  const describe = ({ reference, id, bytes }: OwnTag) => ({ reference, id, bytes });
  context.output.result(
    { removed: removed.map(describe), freed, kept: kept.map(describe) },
    removed.length === 0
      ? `Nothing to remove; ${kept.length} images of devcluster's are kept.`
      : [
          ...removed.map(({ reference, bytes }) => `removed ${reference} (${megabytes(bytes)} MB)`),
          `${megabytes(freed)} MB are freed, less what other images have of it.`,
          `${kept.length} are kept: those in use, and the newest of each.`,
        ].join('\n'),
  );
}

// Finds the placeholders that a deployment script would have replaced in ids and images. The user's own cluster warns of
// them. A target refuses such an image, since Marathon would accept it, and may stop tasks for a version that can't start.

import { DevclusterError } from '#support/errors';
import { adviseFillingIn, chooseDestinationWording } from '#support/wording';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { guessVariableName, namePlaceholder } from '../definitions/placeholders.ts';
import { imagesOf } from '../definitions/shape.ts';
import { createFinding, describeFix, patch } from './findings.ts';
import type { Finding, ParsedDefinition } from './types.ts';
import { appOf, podContainersOf } from './workloads.ts';

/** `init` also checks files that aren't rendered yet, whose `{{name}}` Handlebars will fill in or reject. */
const isForHandlebars = (placeholder: string) => /^\{\{+ *\w/.test(placeholder);

/** Finds the placeholders in a workload's id and images. Only the user knows their values. */
export function checkPlaceholders(workload: ParsedDefinition): Finding[] {
  const fields = [
    { field: 'id', value: workload.id },
    { field: 'container.docker.image', value: appOf(workload)?.container?.docker?.image },
    ...podContainersOf(workload).map(({ path, image }) => ({ field: `${path}image.id`, value: image?.id })),
  ];
  return fields.flatMap(({ field, value = '' }) => {
    const placeholder = value.match(namePlaceholder)?.find((text) => !isForHandlebars(text));
    if (placeholder === undefined) return [];
    const template = value.replace(namePlaceholder, (text) =>
      isForHandlebars(text) ? text : `{{env.${guessVariableName(text)}}}`,
    );
    const fix = patch({ set: { [field]: template } });
    const remedy = chooseDestinationWording({
      cluster: describeFix(fix, workload.id),
      target: adviseFillingIn(guessVariableName(placeholder)),
    });
    const problem = `nothing replaces ${placeholder}`;
    return [createFinding(workload, { kind: 'variable', field, problem, fix, remedy, isExample: true })];
  });
}

/**
 * Rejects a file or a catalog entry that has an image with a placeholder, before it goes to a target.
 * @throws DevclusterError usage / TEMPLATE_ERROR
 */
export function assertImagesFilledIn(definitions: Definitions): void {
  const images = allApps(definitions).flatMap(({ id, definition }) =>
    imagesOf(definition).map((image) => ({ location: `${definitions.source}: ${id}`, image })),
  );
  rejectUnfilledImages(images, (placeholder) => adviseFillingIn(guessVariableName(placeholder)));
}

/**
 * Like `assertImagesFilledIn`, for the images of a command line, which isn't a template.
 * @param option the option that has named them
 */
export function assertImageOptionFilledIn(option: string, images: readonly string[]): void {
  rejectUnfilledImages(
    images.map((image) => ({ location: option, image })),
    () => "Pass the image's full name. Your shell replaces no variable between single quotes.",
  );
}

function rejectUnfilledImages(
  images: readonly { location: string; image: string }[],
  advise: (placeholder: string) => string,
): void {
  const unfilled = images.flatMap((each) => {
    // A tag such as `__VERSION__` is valid, and so only gets the warning.
    const placeholder = each.image.match(namePlaceholder)?.find((text) => /[^\w.-]/.test(text));
    return placeholder === undefined ? [] : [{ ...each, placeholder }];
  });
  if (!unfilled[0]) return;
  const lines = unfilled.map(
    ({ location, image, placeholder }) =>
      `${location}: nothing fills in ${placeholder} in the image ${image}, so no agent could pull it`,
  );
  throw new DevclusterError('usage', 'TEMPLATE_ERROR', [...new Set(lines)].join('\n'), {
    hint: `The target didn't get it. ${advise(unfilled[0].placeholder)}`,
  });
}

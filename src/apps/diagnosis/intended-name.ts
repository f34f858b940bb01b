// Finds the app that a name is likely to mean, although the name doesn't resolve.
import { mangleRfc1123 } from '../../protocols/dns-labels.ts';
import { hostnameOf, splitPathId } from '../../protocols/marathon/definition/path-id.ts';
import { dcosDomain, listLabelledPorts, listVipLabels, type PortOwner, parseVip } from '../../protocols/vips.ts';
import { editDistance } from '../../support/text/closest-word.ts';

export interface IntendedName {
  app: string;
  /** The name that leads to the app. */
  name: string;
  /** `exact` is the app's own name. `foreign` is what another system, such as Compose or Consul, would call it. */
  kind: 'exact' | 'misspelt' | 'foreign';
}

interface KnownName {
  app: string;
  name: string;
  /** The name without its suffix, as one DNS label. */
  label: string;
}

const vipSuffix = `marathon.l4lb.${dcosDomain}`;

export const toDnsName = (id: string, domain: string) => `${hostnameOf(id)}.marathon.${domain}`;

/** Whether a name is in one of the cluster's domains, or would be without a typo. */
export function hasClusterSuffix(name: string, domain: string): boolean {
  const isInDomain = name.endsWith(`.${domain}`) || name.endsWith(`.${dcosDomain}`);
  return isInDomain || [`marathon.${domain}`, vipSuffix].some((suffix) => removeSuffix(name, suffix) !== undefined);
}

export function findIntendedName(
  name: string,
  definitions: readonly PortOwner[],
  domain: string,
): IntendedName | undefined {
  const taskNames = definitions.map(({ id }) => ({
    app: id,
    name: toDnsName(id, domain),
    label: mangleRfc1123(hostnameOf(id)),
  }));
  const vips = definitions.flatMap(listVipNames);
  const [taskLabel, vipLabel] = [removeSuffix(name, `marathon.${domain}`), removeSuffix(name, vipSuffix)];
  const exact = [
    ...taskNames.filter(({ label }) => label === taskLabel && name.endsWith(`.marathon.${domain}`)),
    ...vips.filter((vip) => vip.name === name),
  ][0];
  if (exact) return { app: exact.app, name: exact.name, kind: 'exact' };
  const label = taskLabel ?? vipLabel ?? mangleRfc1123(name.split('.')[0]!);
  const known = vipLabel !== undefined || name.endsWith(`.${dcosDomain}`) ? vips : taskNames;
  const isClusterName = hasClusterSuffix(name, domain);
  const synonym =
    known.find((each) => hasSameWords(each, label)) ?? known.find(({ app }) => splitPathId(app).at(-1) === label);
  // Short words are often one letter apart, so their spelling only counts in the cluster's own domains.
  const match = synonym ?? known.find((each) => label.length > (isClusterName ? 2 : 4) && isTypoOf(each.label, label));
  return match && { app: match.app, name: match.name, kind: synonym && !isClusterName ? 'foreign' : 'misspelt' };
}

function listVipNames(definition: PortOwner): KnownName[] {
  return listLabelledPorts(definition)
    .flatMap(({ labels }) => listVipLabels(labels))
    .flatMap((value) => parseVip(value)?.host ?? [])
    .filter((name) => name.endsWith(`.${vipSuffix}`))
    .map((name) => ({ app: definition.id, name, label: mangleRfc1123(name.slice(0, -vipSuffix.length - 1)) }));
}

/** Returns what precedes a suffix, which may have a typo itself, or undefined if the name ends otherwise. */
function removeSuffix(name: string, suffix: string): string | undefined {
  const dot = [...name.matchAll(/\./g)].find(({ index }) => editDistance(name.slice(index + 1), suffix, 2) < 2);
  return dot && mangleRfc1123(name.slice(0, dot.index));
}

/** A VIP's name joins its words without hyphens, so that `/shop/api` becomes `shopapi`. */
function hasSameWords(known: KnownName, label: string): boolean {
  const words = label.split('-');
  const joined = [words, words.toReversed()].map((each) => each.join(''));
  return known.label.split('-').sort().join() === words.toSorted().join() || joined.includes(known.label);
}

/** Names that differ in a digit, such as `kafka-1` and `kafka-2`, are those of different apps. */
function isTypoOf(known: string, label: string): boolean {
  const withoutDigits = (text: string) => text.replace(/\d/g, '');
  return editDistance(known, label, 2) < 2 && withoutDigits(known) !== withoutDigits(label);
}

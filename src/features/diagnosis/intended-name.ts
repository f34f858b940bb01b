// Finds the app that a name is likely to mean although the name doesn't resolve, and says what to write instead.

import { mangleRfc1123 } from '#protocols/dns/labels';
import { hostnameOf, splitPathId } from '#protocols/marathon/definition/path-id';
import { dcosDomain, listLabelledPorts, listVipLabels, type PortOwner, parseVip } from '#protocols/marathon/vips';
import { countDesiredInstances, definitionOf, type Workload } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { editDistance } from '#support/text/closest-word';
import { uniqueBy } from '#support/values/group-by';
import { adviseDeployment, findUndeployedApp, type ProjectApp } from '../app-index/names.ts';
import { describeBrowserName, findBrowserName, proposeTaskName } from './browser-names.ts';
import { describeLocalOnly } from './local-addresses.ts';
import { quote } from './observation.ts';
import { findKindByName } from './service-kinds.ts';

export interface IntendedName {
  app: string;
  /** The name that leads to the app. */
  name: string;
  /** `exact` is the app's own name. `foreign` is what another system, such as Compose or Consul, would call it. */
  kind: 'exact' | 'misspelt' | 'foreign';
  /** The other apps that fit just as well. */
  alternatives: readonly Pick<KnownName, 'app' | 'name'>[];
}

interface KnownName {
  app: string;
  name: string;
  /** The name without its suffix, as one DNS label. */
  label: string;
  sortedWords: string;
  /** The last part of the app's id. */
  lastPart: string | undefined;
}

const vipSuffix = `marathon.l4lb.${dcosDomain}`;

export const toDnsName = (id: string, domain: string) => `${hostnameOf(id)}.marathon.${domain}`;

/** Whether a name is in one of the cluster's domains, or would be without a typo. */
export function hasClusterSuffix(name: string, domain: string): boolean {
  const isInDomain = name.endsWith(`.${domain}`) || name.endsWith(`.${dcosDomain}`);
  return isInDomain || [`marathon.${domain}`, vipSuffix].some((suffix) => removeSuffix(name, suffix) !== undefined);
}

/** @param caller the id of the app that uses the name, whose own group is preferred */
export function findIntendedName(
  name: string,
  definitions: readonly PortOwner[],
  domain: string,
  caller?: string,
): IntendedName | undefined {
  return createIntendedNameFinder(definitions, domain)(name, caller);
}

/** Lists the apps' names once, for comparing many names with them. */
export function createIntendedNameFinder(
  definitions: readonly PortOwner[],
  domain: string,
): (name: string, caller?: string) => IntendedName | undefined {
  const taskNames = definitions.map(({ id }) => toKnownName(id, toDnsName(id, domain), hostnameOf(id)));
  const vips = definitions.flatMap(listVipNames);
  return (name, caller = '/') => matchName(name, { taskNames, vips }, domain, caller);
}

function toKnownName(app: string, name: string, withoutSuffix: string): KnownName {
  const label = mangleRfc1123(withoutSuffix);
  return { app, name, label, sortedWords: sortWords(label), lastPart: splitPathId(app).at(-1) };
}

const sortWords = (label: string) => label.split('-').sort().join();

function matchName(
  name: string,
  { taskNames, vips }: Record<'taskNames' | 'vips', readonly KnownName[]>,
  domain: string,
  caller: string,
): IntendedName | undefined {
  const [taskLabel, vipLabel] = [removeSuffix(name, `marathon.${domain}`), removeSuffix(name, vipSuffix)];
  const exact = [
    ...taskNames.filter(({ label }) => label === taskLabel && name.endsWith(`.marathon.${domain}`)),
    ...vips.filter((vip) => vip.name === name),
  ][0];
  if (exact) return { app: exact.app, name: exact.name, kind: 'exact', alternatives: [] };
  const label = taskLabel ?? vipLabel ?? mangleRfc1123(name.split('.')[0]!);
  const isMeantAsVip = vipLabel !== undefined || name.endsWith(`.${dcosDomain}`);
  // The domain of DC/OS also has the names of tasks and the VIPs of other frameworks, which have more labels.
  if (isMeantAsVip && vipLabel === undefined && name.slice(0, -dcosDomain.length).split('.').length > 3)
    return undefined;
  const known = isMeantAsVip ? vips : taskNames;
  const isClusterName = hasClusterSuffix(name, domain);
  const hasSameWords = createWordMatcher(label);
  const synonyms = known.filter((each) => hasSameWords(each) || each.lastPart === label);
  // Short words are often one letter apart, so their spelling only counts in the cluster's own domains.
  const isMisspelt = ({ label: whole, lastPart = whole }: KnownName) =>
    label.length > (isClusterName ? 2 : 4) && (isTypoOf(whole, label) || isTypoOf(lastPart, label));
  const [match, ...alternatives] = selectNearest(synonyms.length > 0 ? synonyms : known.filter(isMisspelt), caller);
  const kind = synonyms.length > 0 && !isClusterName ? 'foreign' : 'misspelt';
  return match && { app: match.app, name: match.name, kind, alternatives };
}

/** Selects the apps that share the most groups with the caller, and of those the ones right in such a group. */
function selectNearest(candidates: readonly KnownName[], caller: string): KnownName[] {
  const callerGroups = splitPathId(caller).slice(0, -1);
  const measureNearness = ({ app }: KnownName) => {
    // An app rarely calls itself by name.
    if (app === caller) return -1;
    const groups = splitPathId(app).slice(0, -1);
    const firstOther = groups.findIndex((group, i) => group !== callerGroups[i]);
    return firstOther < 0 ? groups.length + 0.5 : firstOther;
  };
  const nearest = Math.max(...candidates.map(measureNearness));
  return uniqueBy(
    candidates.filter((each) => measureNearness(each) === nearest),
    ({ app }) => app,
  );
}

const maxListedNames = 4;

/** Says by which name the intended app is reached, or each of several. */
export function describeIntendedName(
  { app, name, alternatives }: IntendedName,
  definitions: readonly PortOwner[],
): string {
  const ids = name.endsWith(vipSuffix) ? [] : [app, ...alternatives.map((other) => other.app)];
  const caveat = describeLocalOnly(definitions.filter(({ id }) => ids.includes(id)));
  const listed = alternatives.slice(0, maxListedNames - 1).map((other) => `; for ${other.app}, ${other.name}`);
  const unlisted = alternatives.length - listed.length;
  return `To reach ${app}, use the name ${name}${listed.join('')}${unlisted > 0 ? `; ${unlisted} more could be meant` : ''}.${caveat}`;
}

function listVipNames(definition: PortOwner): KnownName[] {
  return listLabelledPorts(definition)
    .flatMap(({ labels }) => listVipLabels(labels))
    .flatMap((value) => parseVip(value)?.host ?? [])
    .filter((name) => name.endsWith(`.${vipSuffix}`))
    .map((name) => toKnownName(definition.id, name, name.slice(0, -vipSuffix.length - 1)));
}

/** Returns what precedes a suffix, which may have a typo itself, or undefined if the name ends otherwise. */
function removeSuffix(name: string, suffix: string): string | undefined {
  const dot = [...name.matchAll(/\./g)].find(({ index }) => editDistance(name.slice(index + 1), suffix, 2) < 2);
  return dot && mangleRfc1123(name.slice(0, dot.index));
}

/** A VIP's name joins its words without hyphens, so that `/shop/api` becomes `shopapi`. */
function createWordMatcher(label: string): (known: KnownName) => boolean {
  const words = label.split('-');
  const joined = [words, words.toReversed()].map((each) => each.join(''));
  const sortedWords = sortWords(label);
  return (known) => known.sortedWords === sortedWords || joined.includes(known.label);
}

/** Names that differ in a digit, such as `kafka-1` and `kafka-2`, are those of different apps. */
function isTypoOf(known: string, label: string): boolean {
  const withoutDigits = (text: string) => text.replace(/\d/g, '');
  // A typo leaves the first or the last letter as it is, which is much quicker to compare.
  if (known[0] !== label[0] && known.at(-1) !== label.at(-1)) return false;
  return editDistance(known, label, 2) < 2 && withoutDigits(known) !== withoutDigits(label);
}

/** The apps that a name could mean. */
interface KnownApps {
  peers: readonly Workload[];
  projectApps: readonly ProjectApp[];
  domain: string;
}

/** Says what to write instead of a name that doesn't resolve, or how to make it resolve. */
export function proposeName(name: string, { peers, projectApps, domain }: KnownApps, caller: string): string {
  const browserName = findBrowserName(name);
  const definitions = peers.map(definitionOf);
  if (browserName) return `${describeBrowserName(browserName)}. ${proposeTaskName(browserName, definitions, domain)}`;
  const condition = `If it needs ${quote(name)},`;
  const intended = findIntendedName(name, definitions, domain, caller);
  const isStopped = (id: string) => peers.some((peer) => peer.id === id && countDesiredInstances(peer) === 0);
  if (intended?.kind === 'exact' && isStopped(intended.app))
    return adaptCommands`${intended.app} is stopped, so that name doesn't exist. Run \`devcluster start ${intended.app}\`.`;
  if (intended?.kind === 'exact')
    return `${condition} list ${intended.app} in \`dependencies\`: that name only exists while ${intended.app} runs.`;
  const undeployed = findUndeployedApp(name, projectApps, [...peers, { id: caller }], domain);
  if (undeployed) return adviseDeployment(undeployed);
  const addAlias = (target: string) =>
    adaptCommands`add ${quote(`${name}: ${target}`)} to \`network.aliases\` in devcluster.yml, and run \`devcluster up\``;
  // An alias would hide a misspelling here, which then fails in production.
  if (intended?.kind === 'misspelt') return describeIntendedName(intended, definitions);
  if (intended)
    return `${describeIntendedName(intended, definitions)} Or ${addAlias(intended.alternatives.length > 0 ? '/APP' : intended.app)}.`;
  const kind = findKindByName(name.endsWith(`.${domain}`) ? name.slice(0, -domain.length) : name);
  if (!kind) return `${condition} deploy an app for it, ${addAlias('/APP')}.`;
  if (kind.isOwn) return `${condition} ${addAlias(`leader.${domain}`)}.`;
  const entry = `/catalog/${kind.name}`;
  const steps = [
    ...(peers.some(({ id }) => id === entry) ? [] : [adaptCommands`run \`devcluster catalog add ${kind.name}\``]),
    ...([toDnsName(entry, domain), `${kind.name}-catalog.marathon.${domain}`].includes(name)
      ? []
      : [addAlias(kind.name)]),
  ];
  return `${condition} ${steps.join(', ')}.`;
}

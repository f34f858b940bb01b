/** Writes what `init --from` proposes as YAML, with a comment on each entry that names the apps that need it. */

import { nodeDefaults } from '../../../config/settings.ts';
import type { Build, ClusterConfig, NodeConfig } from '../../../config/types.ts';
import { proposalMarker } from '../../builds/proposal-hint.ts';
import { formatInline } from '../../preflight/findings.ts';
import type { Proposal } from '../../preflight/propose.ts';
import type { Finding } from '../../preflight/types.ts';
import type { CompileStep } from './compile-steps.ts';
import { listAddedHosts } from './fetch-hosts.ts';
import type { ProposedVariable } from './variables.ts';

/** One value of the file, or one item of a list. */
interface Entry {
  /** The path of the YAML keys that contain the entry. */
  parents: readonly string[];
  lines: string[];
  /** An example is written as a comment. */
  isExample?: boolean | undefined;
}

/** The top-level keys and the keys of `network`, in the order in which they are written. */
const order = ['platform', 'loadBalancer', 'nodes', 'ports', 'components', 'secrets', 'catalog', 'network', 'patches'];
const networkOrder = ['allowed', 'fixedPorts', 'dockerNetworks', 'aliases'];

export function formatApps(paths: readonly string[]): string[] {
  const line = `apps: ${formatInline(paths)}`;
  if (line.length > 100) return ['apps:', ...paths.map((path) => `  - ${formatInline(path)}`)];
  return paths.length > 0 ? [line] : [];
}

/** An item of `build`, and the command that is proposed for it. */
export type ProposedBuild = Build & { step?: (CompileStep & { isExample?: boolean }) | undefined };

/** Apps that run the same image share one item. */
export function formatBuild(builds: readonly ProposedBuild[]): string[] {
  const groups = Map.groupBy(builds, ({ app: _app, ...image }) => JSON.stringify(image));
  const lines = [...groups.values()].flatMap((group) => {
    const { app, step, ...image } = group[0]!;
    const apps = group.length > 1 ? group.map((each) => each.app) : app;
    return [
      `  - app: ${formatInline(apps)}`,
      ...formatMembers(image, '    '),
      ...(step ? formatStep(step).map((line) => `${step.isExample ? '# ' : ''}    ${line}`) : []),
    ];
  });
  return lines.length > 0 ? ['', 'build:', ...lines] : [];
}

/** These comments follow the items of `build`. Only the user knows which folders an app can run without a build. */
export const liveExample = [
  '    # With `live` in an item, a save under `deploy --watch` needs no build:',
  '    # live: { folders: { FOLDER: /ITS/PATH/IN/THE/CONTAINER } }',
];

export function formatStep({ before, inputs, outputs, origin }: CompileStep): string[] {
  const lists = Object.entries({ inputs, outputs }).filter(([, paths]) => paths?.length);
  return [
    `before: ${formatInline(before)} ${comment(`proposed from ${origin}`)}`,
    ...lists.map(([key, paths]) => `${key}: ${formatInline(paths)}`),
  ];
}

export function formatVariables(variables: readonly ProposedVariable[]): string[] {
  const reasons = { guess: 'a guess', shell: 'looks like a secret' };
  const lines = variables.map(({ name, value, origin }) => {
    const reason = typeof origin === 'string' ? reasons[origin] : `from ${origin.file}`;
    return `  ${formatInline(name)}: ${formatInline(value)} ${comment(reason)}`;
  });
  return lines.length > 0 ? ['', 'variables:', ...lines] : [];
}

const emptyList: Entry = { parents: ['network'], lines: ['allowed: [] # the outside hosts that apps may reach'] };
const openCluster: Entry = { parents: ['network'], lines: ['allowed: all # apps can reach production'] };

/**
 * The lines of the proposed settings; none if the definitions need nothing.
 * @param allowed is written as `network.allowed`, unless the findings add entries to that
 */
export function formatProposal(
  { solved, unsolved, nodes }: Proposal,
  allowed?: ClusterConfig['network']['allowed'],
): string[] {
  const findings = [...solved, ...unsolved.filter(({ isExample }) => isExample)];
  const entries = [
    ...(nodes ? [{ parents: [], lines: formatNodes(nodes.list, nodes.apps) }] : []),
    ...(allowed && listAddedHosts(solved).length === 0 ? [allowed === 'all' ? openCluster : emptyList] : []),
    ...groupByFix(findings).flatMap(toEntry),
  ];
  // Entries are sorted by their top-level key, and then by their key within `network`.
  const rankOf = ({ parents: [top, inner = ''], lines: [first = ''] }: Entry) =>
    10 * order.indexOf(top ?? first.split(':')[0]!) + networkOrder.indexOf(inner);
  // A heading is a comment if it has only examples below it.
  const usedHeadings = new Set(
    entries.flatMap(({ parents, isExample }) => (isExample ? [] : [parents[0], parents.join('.')])),
  );
  const writtenHeadings = new Set<string>();
  return entries
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .flatMap(({ parents, lines, isExample }) => {
      const headings = parents.flatMap((key, depth) => {
        const path = parents.slice(0, depth + 1).join('.');
        if (writtenHeadings.has(path)) return [];
        writtenHeadings.add(path);
        return [`${usedHeadings.has(path) ? '' : '# '}${'  '.repeat(depth)}${key}:`];
      });
      const indent = `${isExample ? '# ' : ''}${'  '.repeat(parents.length)}`;
      const startsSection = headings.length === parents.length;
      return [...(startsSection ? [''] : []), ...headings, ...lines.map((line) => indent + line)];
    });
}

/** Groups findings with the same fix into one entry. If fixes set one key to different values, the first one wins. */
function groupByFix(findings: readonly Finding[]): Finding[][] {
  const groups = Map.groupBy(findings, ({ fix, kind }) => {
    const isSingle = fix?.type === 'setting' && !Array.isArray(fix.value);
    return JSON.stringify(isSingle ? fix.path : [fix, fix?.type === 'patch' && kind]);
  });
  // Repairs of syntax come first, since the other patches expect the repaired fields.
  const isRepair = ([first]: Finding[]) => Number(first?.kind === 'syntax');
  return [...groups.values()].toSorted((a, b) => isRepair(b) - isRepair(a));
}

function toEntry(group: readonly Finding[]): Entry[] {
  // A list's item is active if any finding needs it.
  const activeItem = group.find(
    ({ fix, isExample }) => !isExample && fix?.type === 'setting' && Array.isArray(fix.value),
  );
  const { fix, problem, isExample, isProposed, purpose } = activeItem ?? group[0]!;
  const apps = [...new Set(group.map(({ app }) => app))];
  if (fix?.type === 'setting') {
    const isItem = Array.isArray(fix.value);
    const value = formatInline(isItem ? (fix.value as unknown[])[0] : fix.value);
    const reason = `${isProposed ? proposalMarker : 'for'} ${listApps(apps)}${purpose ? `, ${purpose}` : ''}`;
    const line = `${isItem ? '-' : `${formatInline(fix.path.at(-1))}:`} ${value} ${comment(reason)}`;
    return [{ parents: isItem ? fix.path : fix.path.slice(0, -1), lines: [line], isExample }];
  }
  if (fix?.type !== 'patch') return [];
  const lines = [
    comment(`${listApps(apps)}: ${problem}`),
    `- app: ${formatInline(apps.length > 1 ? apps : apps[0])}`,
    ...(isProposed ? ['  set:', ...formatMembers(fix.edits.set ?? {}, '    ')] : formatMembers(fix.edits, '  ')),
  ];
  return [{ parents: ['patches'], lines, isExample }];
}

const formatMembers = (map: object, indent: string) =>
  Object.entries(map).map(([key, value]) => `${indent}${formatInline(key)}: ${formatInline(value)}`);

function formatNodes(nodes: readonly NodeConfig[], apps: readonly string[]): string[] {
  const lines = nodes.map(({ name, control: _control, attributes, taskPorts: ports, ...size }, i) => {
    const changed = Object.entries(size).filter(([key, value]) => value !== nodeDefaults[key as keyof typeof size]);
    const hasAttributes = Object.keys(attributes).length > 0;
    const node = { name, ...Object.fromEntries(changed), ...(hasAttributes && { attributes }), ports };
    return `  - ${formatInline(name === `node-${i + 1}` ? { ...node, name: undefined } : node)}`;
  });
  return [`nodes: ${comment(`for ${listApps(apps)}; sizes are declared, not taken from this machine`)}`, ...lines];
}

function listApps(apps: readonly string[]): string {
  return apps.length > 3 ? `${apps.slice(0, 2).join(', ')} and ${apps.length - 2} more` : apps.join(', ');
}

const controlCharacters = /[\p{Cc}\p{Zl}\p{Zp}]/gu;

/** Formats a YAML comment. Control characters become spaces, so that a line break in a definition can't end it. */
function comment(text: string): string {
  return `# ${text.replace(controlCharacters, ' ')}`;
}

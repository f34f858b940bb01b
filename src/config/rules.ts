// The rules of a configuration that involve several keys, and that the schema therefore can't express.
import { type Alias, parseAlias } from '#protocols/devcluster/aliases';
import { parseAllowedHosts } from '#protocols/devcluster/allowed-hosts';
import {
  appComponents,
  type Component,
  components,
  componentTable,
  type PortName,
} from '#protocols/devcluster/components';
import { validateAlias } from '#protocols/devcluster/extra-names';
import { expandNodes } from './defaults.ts';
import { isLeftOut } from './enabled-components.ts';
import type { Engine, RawConfig } from './types.ts';

/** A validation error in a configuration. `path` leads to the key. */
export interface ConfigValidationError {
  path: readonly (string | number)[];
  message: string;
}

/** A file that isn't a configuration at all could have endless errors, so validation stops after this many. */
export const maxValidationErrors = 50;

type Rule = (raw: RawConfig) => ConfigValidationError[];

const uniqueNodeNames: Rule = (raw) => {
  if (!Array.isArray(raw.nodes)) return [];
  const names = expandNodes(raw.nodes).map((node) => node.name);
  return names.flatMap((name, i) =>
    names.indexOf(name) === i
      ? []
      : [{ path: ['nodes', i, 'name'], message: `another node is already named '${name}'` }],
  );
};

/** An even number of servers tolerates no more failures than one server less, and upstream ensembles refuse it. */
const oddControlNodes: Rule = (raw) => {
  if (!Array.isArray(raw.nodes) || !raw.nodes.some((node) => node.control !== undefined)) return [];
  const count = expandNodes(raw.nodes).filter((node) => node.control).length;
  if (count === 0)
    return [{ path: ['nodes'], message: 'no node has control: true, so there would be no ZooKeeper and no master' }];
  if (count % 2 === 1 && count <= 7) return [];
  return [
    {
      path: ['nodes'],
      message:
        count % 2 === 0
          ? `${count} nodes have control: true, an even number of masters; use ${count - 1} or ${count + 1}`
          : `${count} nodes have control: true; use at most 7`,
    },
  ];
};

const distinctPorts: Rule = (raw) => {
  const ports = Object.entries(raw.ports ?? {}).filter((entry): entry is [PortName, number] => entry[1] !== undefined);
  return ports.flatMap(([name, port], i) => {
    const first = ports.findIndex(([, other]) => other === port);
    return first < i
      ? [{ path: ['ports', name], message: `${port} is already the port of '${ports[first]![0]}'` }]
      : [];
  });
};

/** The engines of the components that restrict each other's engine; undefined: not decided yet. */
export type DependentEngines = Partial<Record<'mesos-master' | 'mesos-agent' | 'marathon', Engine | undefined>>;

/**
 * Finds combinations of engines that can't work. Master and agent speak a private protocol, which differs between the
 * engines, and upstream Marathon speaks the upstream one too.
 */
export function findForbiddenEngineMixes(engines: DependentEngines): { component: Component; message: string }[] {
  const { 'mesos-master': master, 'mesos-agent': agent, marathon } = engines;
  const mixes: { component: Component; message: string }[] = [];
  if (master && agent && master !== agent)
    mixes.push({
      component: 'mesos-agent',
      message: `master and agent are a pair from one engine, but the master's is '${master}' and the agent's '${agent}'`,
    });
  // The engine `mesos` stands for the upstream programs.
  if (marathon === 'mesos' && master === 'embedded')
    mixes.push({
      component: 'marathon',
      message: 'an upstream Marathon needs an upstream Mesos master (engine: mesos)',
    });
  return mixes;
}

const enginePairs: Rule = (raw) => {
  const engineOf = (component: keyof DependentEngines) =>
    isLeftOut(raw, component)
      ? undefined
      : ((raw.components?.[component] || undefined)?.engine ?? (raw.engine === 'auto' ? undefined : raw.engine));
  const engines = {
    'mesos-master': engineOf('mesos-master'),
    'mesos-agent': engineOf('mesos-agent'),
    marathon: engineOf('marathon'),
  };
  return findForbiddenEngineMixes(engines).map(({ component, message }) => ({
    path: ['components', component, 'engine'],
    message,
  }));
};

/** A component would wait forever for a dependency that is left out. */
const nothingNeededIsLeftOut: Rule = (raw) => {
  const enabledComponents = components.filter((component) => !isLeftOut(raw, component));
  const pathTo = (missing: Component) => (raw.only ? ['only'] : ['components', missing]);
  const findUnmetNeeds = (what: string, needs: readonly Component[]): ConfigValidationError[] =>
    needs
      .filter((needed) => !enabledComponents.includes(needed))
      .map((needed) => ({ path: pathTo(needed), message: `${what} needs ${needed}, which is left out` }));
  if (enabledComponents.length === 0) return [{ path: ['components'], message: 'every component is left out' }];
  return [
    ...enabledComponents.flatMap((component) => findUnmetNeeds(component, componentTable[component].needs)),
    ...(raw.apps?.length ? findUnmetNeeds('what `apps` names', appComponents) : []),
  ];
};

const processRunsNoImages: Rule = (raw) => {
  if (raw.runtime !== 'process') return [];
  return Object.entries(raw.components ?? {}).flatMap(([name, component]) =>
    component && component.image !== undefined
      ? [{ path: ['components', name, 'image'], message: "images need runtime: docker, but the runtime is 'process'" }]
      : [],
  );
};

const reservedAttribute: Rule = (raw) =>
  Array.isArray(raw.nodes)
    ? raw.nodes.flatMap((node, i) =>
        node.attributes && 'node' in node.attributes
          ? [{ path: ['nodes', i, 'attributes', 'node'], message: "'node' is set to the node's name; choose another" }]
          : [],
      )
    : [];

const oneListOfPorts: Rule = (raw) => {
  const { env = {}, flags = {} } = raw.components?.['mesos-agent'] || {};
  const isReplaced = 'MESOS_RESOURCES' in env || 'resources' in flags || '--resources' in flags;
  const message =
    'fixedPorts has no effect, since the settings of mesos-agent replace its resources; add the ports there';
  return isReplaced && raw.network?.fixedPorts?.length ? [{ path: ['network', 'fixedPorts'], message }] : [];
};

const inputsNeedCommand: Rule = ({ build = [] }) =>
  build.flatMap(({ before, inputs, outputs }, i) => {
    const key = inputs ? 'inputs' : 'outputs';
    const message = `\`${key}\` describes \`before\`, which this item lacks`;
    return before === undefined && (inputs || outputs) ? [{ path: ['build', i, key], message }] : [];
  });

export const maxAliases = 1000;

const validAliases: Rule = (raw) => {
  const aliases = Object.entries(raw.network?.aliases ?? {});
  if (aliases.length > maxAliases)
    return [
      { path: ['network', 'aliases'], message: `has ${aliases.length} names; at most ${maxAliases} are allowed` },
    ];
  const parsed = aliases.map(([key, target]) => parseAlias(key, target));
  const domain = raw.network?.domain ?? 'mesos';
  return aliases.flatMap(([name], i) => {
    const message = findAliasConflict(parsed[i]!, parsed.slice(0, i)) ?? validateAlias(parsed[i]!, domain);
    return message === undefined ? [] : [{ path: ['network', 'aliases', name], message }];
  });
};

function findAliasConflict({ host, httpsPort }: Alias, earlier: readonly Alias[]): string | undefined {
  const ports = earlier.filter((other) => other.host === host).map((other) => other.httpsPort);
  if (ports.includes(httpsPort)) return 'is given twice; DNS names ignore case';
  const isMixed = ports.some((port) => port === undefined || httpsPort === undefined);
  return isMixed ? 'is given both with and without https://, but a name has only one address' : undefined;
}

const maxBlockedNames = 1000;

const fewBlockedNames: Rule = (raw) => {
  const count = raw.network?.blocked?.length ?? 0;
  const message = `has ${count} names; at most ${maxBlockedNames} are allowed, so use patterns like *.example.com`;
  return count > maxBlockedNames ? [{ path: ['network', 'blocked'], message }] : [];
};

/** The router only learns of the look-ups that Mesos-DNS forwards. */
const allowedNamesNeedDns: Rule = (raw) => {
  const { allowed = [] } = raw.network ?? {};
  const hasNames = allowed !== 'all' && parseAllowedHosts(allowed).some(({ pattern }) => pattern !== undefined);
  const message = 'has names, which only work with the component mesos-dns; add that, or list addresses';
  return hasNames && isLeftOut(raw, 'mesos-dns') ? [{ path: ['network', 'allowed'], message }] : [];
};

const rules: readonly Rule[] = [
  uniqueNodeNames,
  oddControlNodes,
  distinctPorts,
  enginePairs,
  nothingNeededIsLeftOut,
  processRunsNoImages,
  reservedAttribute,
  oneListOfPorts,
  inputsNeedCommand,
  validAliases,
  fewBlockedNames,
  allowedNamesNeedDns,
];

/** Checks rules that concern more than one key; `raw` has passed the schema. */
export function checkRules(raw: RawConfig): ConfigValidationError[] {
  return rules.flatMap((rule) => rule(raw));
}

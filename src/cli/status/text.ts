/** Formats a cluster's status as text. `up`, `apps` and `catalog` reuse the parts for endpoints and diagnoses. */

import {
  type Component,
  components,
  componentTable,
  electedComponents,
  portsOf,
  portTable,
} from '#protocols/devcluster/components';
import { adaptCommands } from '#support/command-lines';
import { timeoutReason } from '../../cluster/readiness/probes.ts';
import { describeFullDisk, fullDiskHint } from '../../cluster/state/full-disk.ts';
import type { AppDiagnosisSummary, Endpoints, NodeReport } from '../../cluster/status.ts';
import { describeIsolation } from '../../config/isolation.ts';
import { classifyDiagnosis } from '../../features/app-state/judge.ts';
import type { RuntimeState } from '../../features/app-state/state.ts';
import { formatRefusalHint } from '../../features/diagnosis/refusal-text.ts';
import { withoutRepeatedAdvice } from '../../features/diagnosis/repeated-advice.ts';
import { formatReason } from '../../features/diagnosis/text.ts';
import type { Style } from '../table/spec.ts';
import { formatTable } from '../terminal/table.ts';
import type { StatusWithDisk } from './disk.ts';

/** @param openNote says why the cluster isn't isolated */
export function formatStatus(status: StatusWithDisk, style: Style, openNote?: string): string {
  if (status.dataKept)
    return adaptCommands`The cluster '${status.name}' is down. Its data is kept: \`devcluster up\` starts it with that.`;
  if (status.state === 'absent')
    return adaptCommands`There is no cluster '${status.name}'. Create it with \`devcluster up\`.`;
  const kind = [status.runtime, status.engine].filter(Boolean).join(', ');
  const lines = [`${style.bold(status.name)}  ${colorState(status.state, style)}  ${style.dim(kind)}`, ''];
  const { endpoints, mesos, marathon, portForwarder } = status;
  const forwarderRow = portForwarder && [
    'ports',
    'this machine',
    colorState(portForwarder.state, style),
    style.dim(portForwarder.tunnel ? "tunnelled through Docker's API" : `opened by ${portForwarder.name}`),
  ];
  lines.push(
    formatTable([...status.nodes.map((node) => nodeRow(node, style)), ...(forwarderRow ? [forwarderRow] : [])], style),
    '',
  );
  // Without the tunnel, nothing is known about the services.
  if (portForwarder?.tunnel === 'failed')
    return [...lines, ...portForwarder.problems.map((problem) => `${style.red('✖')} ${problem}`)].join('\n');
  // A partitioned node may still believe that it leads, so it is skipped.
  const leaders = Object.fromEntries(
    status.nodes
      .filter(({ state }) => state !== 'partitioned')
      .flatMap(({ name, services }) =>
        services.filter(({ leader }) => leader).map(({ component }) => [component, name]),
      ),
  );
  if (endpoints) lines.push(formatEndpoints(endpoints, leaders, style));
  lines.push(...formatAccessNotes(status.accessNotes ?? [], style));
  const isolationNote = status.router ? describeIsolation(status.router.allowed) : openNote;
  if (isolationNote) lines.push('', style.dim(isolationNote));
  const counts = [
    formatCount(mesos?.agents, 'agent'),
    formatCount(mesos?.frameworks, 'framework'),
    formatCount(mesos?.tasksRunning, 'task', ' running'),
    formatCount(marathon?.apps, 'app'),
    formatCount(marathon?.deployments, 'deployment'),
  ].flat();
  if (counts.length > 0) lines.push('', style.dim(counts.join(', ')));
  const unreadyServices = status.nodes.flatMap((node) => formatUnreadyServices(node, style));
  const warnings = status.nodes.flatMap(({ name, warning }) =>
    warning === undefined ? [] : [`${style.yellow('!')} ${name}: ${warning}`],
  );
  const portProblems = (portForwarder?.problems ?? []).map((problem) => `${style.red('✖')} ${problem}`);
  const marathonProblem =
    status.state !== 'stopped' && marathon?.apps === null
      ? [`${style.red('✖')} apps: status unknown: Marathon is not responding`]
      : [];
  const diagnoses = formatDiagnoses(status.troubles ?? [], style);
  const problems = [
    ...formatCauses(status, style),
    ...status.nodes.flatMap((node) => formatFailure(node, style)),
    ...unreadyServices,
    ...portProblems,
    ...formatRouterProblem(status, style),
    ...marathonProblem,
    ...diagnoses,
    ...formatRefusals(status, style),
    ...warnings,
  ];
  if (problems.length > 0) lines.push('', ...problems);
  return lines.join('\n');
}

const maxRefusals = 10;

/** The refusals share one hint. They have no age, so that `--watch` only redraws for a new one. */
function formatRefusals({ incidents = [], troubles }: StatusWithDisk, style: Style): string[] {
  if (incidents.length === 0) return [];
  const omitted = incidents.length - maxRefusals;
  const hint = formatRefusalHint(incidents.filter((incident) => incident.kind === 'refused').slice(-maxRefusals));
  const advised = troubles?.find(({ observations }) => observations?.some(({ remedy }) => remedy === hint));
  return [
    ...incidents.slice(-maxRefusals).map(({ app, sentence }) => `${style.yellow('!')} ${app}: ${sentence}`),
    ...(omitted > 0 ? [adaptCommands`  \`devcluster events --since 10m\` lists ${String(omitted)} more.`] : []),
    `  Fix: ${advised ? `As for ${advised.app}.` : hint}`,
  ];
}

function formatRouterProblem({ state, router }: StatusWithDisk, style: Style): string[] {
  if (!router || router.state === 'running' || state === 'stopped') return [];
  const problem = `The router ${router.name} ${router.state === 'failed' ? 'has failed' : `is ${router.state}`}`;
  return [
    adaptCommands`${style.red('✖')} ${problem}, so apps may fail to reach the allowed hosts. \`devcluster up\` repairs it.`,
  ];
}

/** The services of an overloaded node are only slow, so they share one line. */
function formatUnreadyServices({ name, state, services, isOverloaded }: NodeReport, style: Style): string[] {
  if (state !== 'running' && state !== 'partitioned') return [];
  const unready = services.filter(({ ready }) => !ready);
  const slow = isOverloaded ? unready.filter(({ reason }) => reason === timeoutReason) : [];
  const failed = unready.filter((service) => !slow.includes(service));
  return [
    ...failed.map((service) => `${style.red('✖')} ${name}/${service.component}: ${service.reason ?? service.state}`),
    ...(slow.length > 0
      ? [`${style.yellow('…')} ${name}: too slow to answer: ${slow.map(({ component }) => component).join(', ')}`]
      : []),
  ];
}

/** Formats the root causes, a full disk or an outage, which are listed before the problems that they cause. */
function formatCauses({ fullDisk, outage }: StatusWithDisk, style: Style): string[] {
  const disk = fullDisk && { message: describeFullDisk(fullDisk), hint: fullDiskHint(fullDisk) };
  return [disk, outage].flatMap((cause) => (cause ? [`${style.red('✖')} ${cause.message}`, `  ${cause.hint}`] : []));
}

function formatFailure({ name, failure }: NodeReport, style: Style): string[] {
  if (!failure) return [];
  const mark = failure.restart === 'done' ? style.yellow('!') : style.red('✖');
  return [`${mark} ${name}: ${failure.message}`, `  ${style.dim(failure.hint)}`];
}

/** Formats why apps aren't running. Apps that only need more time aren't marked as errors. */
export function formatDiagnoses(diagnoses: readonly AppDiagnosisSummary[], style: Style): string[] {
  return withoutRepeatedAdvice(diagnoses).map(
    (diagnosis) => `${markDiagnosis(diagnosis, style)} ${diagnosis.app}: ${formatReason(diagnosis)}`,
  );
}

const markColors = { '✔': 'green', '·': 'cyan', '…': 'yellow', '✖': 'red' } as const;
const marks: Record<RuntimeState, keyof typeof markColors> = {
  running: '✔',
  stopped: '·',
  finished: '·',
  interrupted: '·',
  starting: '…',
  held: '…',
  lost: '…',
  crashing: '✖',
  unhealthy: '✖',
  unplaced: '✖',
};

const markRuntime = (runtime: RuntimeState, style: Style): string => style[markColors[marks[runtime]]](marks[runtime]);

export const markDiagnosis = (diagnosis: AppDiagnosisSummary, style: Style): string =>
  markRuntime(classifyDiagnosis(diagnosis), style);

/** The addresses of the cluster's services, a line for each component, with its leader. */
export function formatEndpoints(
  endpoints: Endpoints,
  leaders: Partial<Record<Component, string>>,
  style: Style,
): string {
  const rows = components.flatMap((component) => {
    const addresses = portsOf(component)
      .map((port) => portTable[port])
      .flatMap(({ endpoint, title = '', http }) => {
        const address = endpoint && endpoints[endpoint];
        return address ? [{ title, address, http }] : [];
      });
    const main = addresses.find(({ http }) => http) ?? addresses[0];
    if (!main) return [];
    const leader = leaders[component];
    const notes = [
      ...(electedComponents.includes(component) ? [leader ? `led by ${leader}` : 'no leader'] : []),
      ...addresses.filter((each) => each !== main).map(({ title, address }) => `${title} at ${address}`),
    ];
    return [[main.title, main.address, ...notes.map(style.dim)]];
  });
  return formatTable(
    rows.sort(([a = ''], [b = '']) => (a < b ? -1 : 1)),
    style,
    '  ',
  );
}

/** Lines about who can use the cluster, below the endpoints. */
export function formatAccessNotes(accessNotes: readonly string[], style: Style): string[] {
  return accessNotes.length > 0 ? ['', ...accessNotes.map((sentence) => `${style.yellow('!')} ${sentence}`)] : [];
}

function nodeRow(node: NodeReport, style: Style): string[] {
  const services = node.services.map((service) => {
    const name = `${componentTable[service.component].label}${service.leader ? '*' : ''}`;
    if (service.ready) return name;
    return node.state === 'running' ? style.red(name) : style.dim(name);
  });
  // The address of a service's URL is preferred, since the host machine may not reach the node's own address.
  const url = node.services.find((service) => service.url)?.url;
  const address = url ? new URL(url).hostname : node.address;
  return [node.name, address, colorState(node.state, style), services.join(' ')];
}

function colorState(state: string, style: Style): string {
  if (state === 'running') return style.green(state);
  return state === 'failed' || state === 'degraded' ? style.red(state) : style.yellow(state);
}

/** Returns nothing if the number is unknown. */
function formatCount(number: number | null | undefined, what: string, more = ''): string[] {
  return typeof number === 'number' ? [`${number} ${what}${number === 1 ? '' : 's'}${more}`] : [];
}

import { acceptsValue } from '#protocols/marathon/constraint-values';
import { findPatternProblem } from '#protocols/marathon/patterns/match';
import type { Constraint } from '#protocols/marathon/types';
import { validateAttributeValue } from '#protocols/mesos/attributes';
import { adaptCommands } from '#support/command-lines';
import { createFinding, describeFix, itemPath, manualEditRemedy, patch } from '../findings.ts';
import type { Finding, Fix, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';
import { limitInstances, listFixedPorts } from './demand.ts';
import type { AgentNode } from './nodes.ts';
import { guessMatches } from './sample-values.ts';

/**
 * Finds the constraints that no node satisfies, or too few nodes for all instances.
 * @returns the findings, and in `eligible` the nodes that satisfy all satisfiable constraints
 */
export function checkConstraints(
  workload: ParsedDefinition,
  nodes: readonly AgentNode[],
): { findings: Finding[]; eligible: readonly AgentNode[] } {
  const findings: Finding[] = [];
  let eligible = nodes;
  const satisfiable = workload.spec.constraints.filter((constraint) => {
    const matching = eligible.filter((node) => acceptsValue(constraint, node.fields.get(constraint[0])));
    if (matching.length > 0) eligible = matching;
    else findings.push(reportUnsatisfied(workload, constraint, nodes));
    return matching.length > 0;
  });
  const { instances } = workload.spec;
  const [tightest] = satisfiable
    .map((constraint) => ({ constraint, maxInstances: countInstancesAllowed(constraint, eligible, instances) }))
    .filter(({ maxInstances }) => maxInstances < instances)
    .sort((a, b) => a.maxInstances - b.maxInstances);
  if (tightest) {
    const { constraint, maxInstances } = tightest;
    const field = pathOf(workload, constraint);
    const problem = `\`${constraint.join(' ')}\` allows only ${maxInstances} of its ${instances} instances on these nodes`;
    const edits =
      constraint[1] === 'GROUP_BY' || maxInstances < 1 ? { remove: [field] } : limitInstances(workload, maxInstances);
    findings.push(
      createFinding(workload, { kind: 'constraint', field, problem, fix: patch(edits), blocks: 'placement' }),
    );
  }
  return { findings, eligible };
}

/**
 * Finds constraints that leave an app too few nodes for its fixed port, also because other apps with that port may be
 * placed there first.
 * @param eligible the nodes that satisfy the constraints of each app
 */
export function checkConfinedPorts(
  eligible: ReadonlyMap<ParsedDefinition, readonly AgentNode[]>,
  nodeCount: number,
): Finding[] {
  const claims = [...eligible].flatMap(([workload, nodes]) =>
    listFixedPorts(workload).map(({ port }) => ({ workload, nodes, port })),
  );
  const byPort = Map.groupBy(claims, ({ port }) => port);
  return claims.flatMap(({ workload, nodes, port }) => {
    if (nodes.length === nodeCount) return [];
    const rivals = (byPort.get(port) ?? []).filter((other) => other.nodes.some((node) => nodes.includes(node)));
    const total = rivals.reduce((sum, other) => sum + other.workload.spec.instances, 0);
    const constraint = workload.spec.constraints.find(
      ([, operator, value]) => value && /LIKE|IS|CLUSTER/.test(operator),
    );
    if (total <= nodes.length || !constraint) return [];
    const field = pathOf(workload, constraint);
    const problem = `its constraints leave ${nodes.length} of the nodes, where ${total} instances may need the host port ${port}`;
    const blocks = workload.spec.instances > nodes.length && ({ blocks: 'placement' } as const);
    return [
      createFinding(workload, { kind: 'constraint', field, problem, fix: patch({ remove: [field] }), ...blocks }),
    ];
  });
}

/** Finds regular expressions that don't mean here what they mean to upstream Marathon, which uses Java's. */
export function checkPatterns(workload: ParsedDefinition): Finding[] {
  return workload.spec.constraints.flatMap((constraint) => {
    const [, operator, pattern = ''] = constraint;
    const patternProblem = operator.endsWith('LIKE') ? findPatternProblem(pattern) : undefined;
    if (!patternProblem) return [];
    const problem = `its pattern ${patternProblem.reason}`;
    const remedy = `Rewrite the pattern without that, such as \`a|b\` for a list of values. ${manualEditRemedy}`;
    return [createFinding(workload, { kind: 'constraint', field: pathOf(workload, constraint), problem, remedy })];
  });
}

function pathOf(workload: ParsedDefinition, constraint: Constraint): string {
  if (!appOf(workload)) return itemPath('scheduling.placement.constraints', `fieldName=${constraint[0]}`);
  const [field, operator] = constraint;
  const similarConstraints = workload.spec.constraints.filter((other) => other[0] === field && other[1] === operator);
  return itemPath('constraints', constraint.slice(0, similarConstraints.length > 1 ? 3 : 2).join(':'));
}

function countInstancesAllowed([field, operator, value]: Constraint, nodes: readonly AgentNode[], instances: number) {
  const groups = new Set(nodes.map(({ fields }) => fields.get(field))).size;
  const number = Number(value);
  if (operator === 'UNIQUE') return groups;
  if (operator === 'MAX_PER') return groups * number;
  // Marathon keeps the shares of missing groups free.
  if (operator === 'GROUP_BY' && number > groups)
    return groups * Math.floor(instances / number) + Math.min(groups, instances % number);
  return instances;
}

function reportUnsatisfied(workload: ParsedDefinition, constraint: Constraint, nodes: readonly AgentNode[]): Finding {
  const [name] = constraint;
  const field = pathOf(workload, constraint);
  const problem = `no node satisfies \`${constraint.join(' ')}\``;
  const details = { kind: 'constraint', field, problem, blocks: 'placement' } as const;
  const removal = patch({ remove: [field] });
  const isAttribute = /^[\w./-]+$/.test(name) && name !== 'hostname' && name !== 'node';
  if (!isAttribute) return createFinding(workload, { ...details, fix: removal });
  const isNew = !nodes.some(({ fields }) => fields.has(name));
  const fix = (isNew && proposeAttribute(constraint, nodes.length)) || removal;
  const remedy =
    fix === removal
      ? `${describeFix(removal, workload.id)} Or give a node such an attribute under \`nodes[].attributes\`.`
      : adaptCommands`Give nodes the attribute ${name} under \`nodes[].attributes\` in devcluster.yml, and run \`devcluster up\`.`;
  return createFinding(workload, { ...details, fix, remedy });
}

function proposeAttribute(constraint: Constraint, nodeCount: number): Fix | undefined {
  const [name, operator, value = ''] = constraint;
  if (value === '' || !['LIKE', 'IS', 'CLUSTER'].includes(operator)) return { type: 'attribute', name, values: [] };
  const values = (operator === 'LIKE' ? guessMatches(value, nodeCount) : [value]).filter(
    (each) => /^[^;\s]+$/.test(each) && !validateAttributeValue(each) && acceptsValue(constraint, each),
  );
  return values.length > 0 ? { type: 'attribute', name, values } : undefined;
}

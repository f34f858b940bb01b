import type { Constraint } from '../../protocols/marathon/types.ts';
import { places, type Say } from './manifest.ts';
import { isKey, isLabelValue } from './names.ts';

const wellKnown: Readonly<Record<string, string>> = {
  hostname: 'kubernetes.io/hostname',
  '@hostname': 'kubernetes.io/hostname',
  '@region': 'topology.kubernetes.io/region',
  '@zone': 'topology.kubernetes.io/zone',
};

/** With fewer domains than `minDomains`, the skew is counted from 0, so `maxSkew` limits the pods in each domain. */
const moreThanAnyCluster = 100_000;

interface Expression {
  key: string;
  operator: 'In' | 'NotIn' | 'Exists';
  values?: string[];
}

/** Where instances may run, as parts of the pod's specification. */
export function placementOf(
  constraints: readonly Constraint[],
  labels: Readonly<Record<string, string>>,
  keepsData: boolean,
  say: Say,
): Record<string, unknown> {
  const own = { labelSelector: { matchLabels: labels } };
  const nodes: Expression[] = [];
  const together: object[] = [];
  const apart: object[] = [];
  const spread = new Map<string, { maxSkew: number }>();
  const remark = (text: string) => say('constraints', text, ...places.pod);
  for (const constraint of constraints) {
    const [field, operator, value = ''] = constraint;
    const key = wellKnown[field] ?? field;
    const topology = { topologyKey: key, ...own };
    const expression = isKey(key) ? expressionFor(key, operator, value) : undefined;
    if (expression) nodes.push(expression);
    else if (isKey(key) && operator === 'UNIQUE') {
      apart.push(topology);
      if (!keepsData)
        remark(
          'Each instance needs its own node, also during an update: keep one free, or set maxSurge to 0 and maxUnavailable to 1.',
        );
    } else if (isKey(key) && operator === 'CLUSTER' && value === '') together.push(topology);
    else if (isKey(key) && (operator === 'GROUP_BY' || operator === 'MAX_PER')) {
      const isLimit = operator === 'MAX_PER';
      const rule = isLimit
        ? {
            maxSkew: Math.max(1, Number(value) || 1),
            minDomains: moreThanAnyCluster,
            whenUnsatisfiable: 'DoNotSchedule',
          }
        : { maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' };
      const byVersion = keepsData ? {} : { matchLabelKeys: ['pod-template-hash'] };
      // Kubernetes refuses two rules for one kind of place.
      const other = spread.get(`${key} ${operator}`);
      if (!other || rule.maxSkew < other.maxSkew)
        spread.set(`${key} ${operator}`, { ...rule, ...topology, ...byVersion });
      if (!isLimit)
        remark(
          `${constraint.join(' ')} became a preference for an even spread over all values that nodes have. To enforce it, set whenUnsatisfiable to DoNotSchedule.`,
        );
    } else remark(`${constraint.join(' ')} is left out: label the nodes, and choose them by a nodeSelector.`);
    if (!wellKnown[field] && isKey(key)) remark(`Nodes need the label '${key}', as Mesos' agents had the attribute.`);
  }
  const required = <T>(terms: T) => ({ requiredDuringSchedulingIgnoredDuringExecution: terms });
  const affinity = {
    ...(nodes.length > 0 && { nodeAffinity: required({ nodeSelectorTerms: [{ matchExpressions: nodes }] }) }),
    ...(together.length > 0 && { podAffinity: required(together) }),
    ...(apart.length > 0 && { podAntiAffinity: required(apart) }),
  };
  return {
    ...(Object.keys(affinity).length > 0 && { affinity }),
    ...(spread.size > 0 && { topologySpreadConstraints: [...spread.values()] }),
  };
}

/** A label can only be compared with whole values, so `a|b` is the only regular expression for it. */
function expressionFor(key: string, operator: string, value: string): Expression | undefined {
  if (operator === 'LIKE' && value === '.*') return { key, operator: 'Exists' };
  const values = operator.endsWith('LIKE') ? value.replace(/^\((.*)\)$/, '$1').split('|') : [value];
  if (value === '' || !values.every((each) => isLabelValue(each) && !each.includes('.*'))) return undefined;
  if (operator === 'UNLIKE') return { key, operator: 'NotIn', values };
  return ['IS', 'CLUSTER', 'LIKE'].includes(operator) ? { key, operator: 'In', values } : undefined;
}

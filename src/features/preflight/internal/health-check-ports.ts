/** Finds the health checks whose `port` doesn't lead to a container in a bridge. A pod's checks have no `port`. */

import type { AppHealthCheck, PortMapping } from '#protocols/marathon/types';
import { createFinding } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';

type PortProblem = Pick<Finding, 'problem' | 'remedy'> | undefined;

/** Another program may respond at that port, so a finding doesn't end the wait for the deployment. */
export function checkHealthCheckPorts(workload: ParsedDefinition): Finding[] {
  const app = appOf(workload);
  if (!app?.networks.some(({ mode }) => mode === 'container/bridge')) return [];
  const mappings = app.container?.portMappings ?? [];
  return app.healthChecks.flatMap((check, i) => {
    if (!check.port || check.protocol === 'COMMAND') return [];
    const verdict = (check.protocol.startsWith('MESOS_') ? judgeAgentCheck : judgeMarathonCheck)(check, mappings);
    return verdict ? createFinding(workload, { kind: 'port', field: `healthChecks[${i}].port`, ...verdict }) : [];
  });
}

/** Marathon connects to the node, where only a host port leads to the container. */
function judgeMarathonCheck({ port, protocol }: AppHealthCheck, mappings: readonly PortMapping[]): PortProblem {
  if (mappings.some(({ hostPort }) => hostPort === port)) return undefined;
  const index = mappings.findIndex(({ containerPort }) => containerPort === port);
  const replacement = index < 0 ? '`portIndex`, the index of a port mapping' : `\`portIndex: ${index}\``;
  return {
    problem: `Marathon sends the health check to port ${port} of the node, which doesn't lead to the container`,
    remedy: `Replace the check's \`port\` by ${replacement}, or use the protocol MESOS_${protocol}, which connects inside the container.`,
  };
}

/** An agent connects inside the container, where a program may also listen on a port without a mapping. */
function judgeAgentCheck({ port }: AppHealthCheck, mappings: readonly PortMapping[]): PortProblem {
  if (mappings.some(({ containerPort, hostPort }) => (containerPort || hostPort) === port)) return undefined;
  const index = mappings.findIndex(({ hostPort }) => hostPort === port);
  if (index < 0) return undefined;
  return {
    problem: `the health check connects inside the container, but ${port} is its port on the node`,
    remedy: `Replace the check's \`port\` by \`portIndex: ${index}\`.`,
  };
}

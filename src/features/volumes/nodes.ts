// The nodes that hold an app's persistent volumes, and the errors for those whose agents can't be used.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { AgentRoute, AgentState } from '../../cluster/data/agent-requests.ts';

/** An instance of an app or pod, with its persistent volumes and their node. A volume's `id` is its persistence id. */
export interface VolumeHolder<Volume = { id: string }> {
  node: string;
  volumes: readonly Volume[];
}

export function findNode<Node extends AgentRoute>(nodes: readonly Node[], name: string): Node {
  return nodes.find(({ node }) => node === name)!;
}

export function listNodeNames(nodes: readonly AgentRoute[], state: AgentState): string[] {
  return nodes.filter((each) => each.state === state).map(({ node }) => node);
}

/** @param subject begins the message, as in `The data of /db` */
export function createNodesDownError(subject: string, nodes: readonly string[], hint: string): DevclusterError {
  const message = `${subject} needs ${nodes.join(' or ')}, whose agent is unreachable`;
  return new DevclusterError('missing', 'NODE_NOT_RUNNING', message, { hint });
}

/** @throws DevclusterError if there are any `apps`, whose volumes need the nodes that aren't ready */
export function assertNoneUnavailable(apps: readonly string[], nodes: readonly AgentRoute[]): void {
  if (apps.length === 0) return;
  const subject = `The data of ${[...new Set(apps)].join(', ')}`;
  const hint = adaptCommands('`devcluster start` starts the nodes that are down.');
  throw createNodesDownError(subject, listNodeNames(nodes, 'unreachable'), hint);
}

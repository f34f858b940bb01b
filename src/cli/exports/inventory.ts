import { type Component, components, portsOf } from '#protocols/devcluster/components';
import { nodeContainerName } from '../../components/docker-names.ts';
import { componentsIn, hasService } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';

/** The name of a component's group; Ansible doesn't accept hyphens. */
const groupOf = (component: Component) => component.replaceAll('-', '_');

/**
 * Builds a cluster's Ansible inventory: a host for each node, a group for each component, and the cluster's addresses
 * as variables. By default, Ansible runs its tasks on the host machine, since nodes in Docker have no Python, and
 * connecting to them needs an extra Ansible collection.
 * @param inNodes connects to the nodes' containers instead
 */
export function buildInventory(plan: ClusterPlan, { inNodes = false } = {}): object {
  const connection = inNodes ? nodeConnection : localConnection;
  const hosts = Object.fromEntries(
    plan.nodes.map((node) => [node.name, { ...connection(plan, node), ...hostVariables(node) }]),
  );
  const clusterComponents = componentsIn(plan);
  const children = Object.fromEntries(
    clusterComponents.map((component) => [
      groupOf(component),
      { hosts: membersOf(plan, (node) => hasService(node, component)) },
    ]),
  );
  return {
    all: {
      vars: {
        ...(inNodes
          ? {}
          : { ansible_connection: 'local', ansible_python_interpreter: '{{ ansible_playbook_python }}' }),
        devcluster_name: plan.name,
        devcluster_domain: plan.domain,
        zk_hosts: plan.endpoints.zookeeper,
        ...(clusterComponents.includes('mesos-master')
          ? { mesos_master: `zk://${plan.endpoints.zookeeper}/mesos` }
          : {}),
        ...(clusterComponents.includes('marathon') ? { marathon_urls: plan.endpoints.marathon } : {}),
      },
      hosts,
      children: { control: { hosts: membersOf(plan, (node) => node.control) }, ...children },
    },
  };
}

function localConnection(plan: ClusterPlan, node: NodePlan): Record<string, string> {
  return {
    ansible_connection: 'local',
    ansible_host: node.allocation.published['mesos-agent'].host,
    ...(plan.runtime === 'docker' ? { node_container: nodeContainerName(plan.name, node.name) } : {}),
  };
}

function nodeConnection(plan: ClusterPlan, node: NodePlan): Record<string, string> {
  return plan.runtime === 'docker'
    ? { ansible_connection: 'community.docker.docker', ansible_host: nodeContainerName(plan.name, node.name) }
    : { ansible_connection: 'local', ansible_host: node.allocation.address };
}

function hostVariables(node: NodePlan): Record<string, unknown> {
  const { address, ports } = node.allocation;
  const nodeComponents = components.filter((component) => hasService(node, component));
  return {
    node_address: address,
    ...Object.fromEntries(
      nodeComponents.map((component) => [`${groupOf(component)}_port`, ports[portsOf(component)[0]!]]),
    ),
    ...Object.fromEntries(Object.entries(node.attributes).map(([name, value]) => [`attribute_${name}`, value])),
  };
}

function membersOf(plan: ClusterPlan, belongs: (node: NodePlan) => boolean): Record<string, null> {
  return Object.fromEntries(plan.nodes.filter(belongs).map(({ name }) => [name, null]));
}

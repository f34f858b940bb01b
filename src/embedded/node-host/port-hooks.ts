import type { HostSpec } from '../../protocols/control.ts';
import type { PortHooks } from '../service.ts';
import type { ForwarderLink } from './forwarder-link.ts';

/** Passes the ports of the node's tasks to the load balancer, which gives them up, and to the port forwarder. */
export function createPortHooks({ services }: HostSpec, forwarder: ForwarderLink | undefined): PortHooks {
  const forwarding = forwarder && {
    openTaskPorts: forwarder.openTaskPorts,
    openServicePorts: forwarder.openServicePorts,
  };
  if (!services.some(({ component }) => component === 'load-balancer')) return forwarding ?? {};
  const listeners = new Set<(ports: readonly number[]) => void>();
  let taskPorts: readonly number[] = [];
  return {
    ...forwarding,
    async openTaskPorts(ports) {
      taskPorts = ports;
      for (const listener of listeners) listener(ports);
      await forwarder?.openTaskPorts(ports);
    },
    watchTaskPorts(listener) {
      listeners.add(listener);
      listener(taskPorts);
      return () => void listeners.delete(listener);
    },
  };
}

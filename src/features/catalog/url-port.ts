// Decides to which port of which app an entry's URL leads.

import { usesHostNetwork } from '#protocols/marathon/definition/normalize';
import type { AppInfo } from '#protocols/marathon/types';

export interface UrlPort {
  /** The app's DNS name and the port, as the URL has them. */
  address: string;
  port: number;
  /** Returns the port on a task's node, or undefined if the host machine can't reach the URL's port. */
  findHostPort(task: { ports?: readonly number[] | undefined }): number | undefined;
}

/**
 * If the app declares the URL's port, Mesos has assigned another port on the node; otherwise a process listens on the
 * URL's port itself. A declared port named `outside` takes precedence, for apps that serve outside clients on a separate
 * port.
 * @param host the app's DNS name
 * @param isInDocker whether only declared ports are opened on the host machine, where others belong to other programs
 * @returns undefined if the URL names no port of this app
 */
export function findUrlPort(url: string, app: AppInfo, host: string, isInDocker: boolean): UrlPort | undefined {
  const [address, digits] = new RegExp(`(?<![\\w.-])${host.replaceAll('.', '\\.')}:(\\d+)`).exec(url) ?? [];
  if (address === undefined) return undefined;
  const port = Number(digits);
  const declared = listHostPorts(app);
  const indexes = [
    declared.findIndex(({ name }) => name === 'outside'),
    declared.findIndex((each) => each.port === port),
  ];
  const index = indexes.find((each) => each >= 0);
  const ownPort = usesHostNetwork(app) && !isInDocker ? port : undefined;
  return { address, port, findHostPort: ({ ports }) => (index === undefined ? ownPort : ports?.[index]) };
}

/** Lists the declared ports in the order of a task's `ports`, which leaves out the mappings without a host port. */
function listHostPorts({
  container,
  portDefinitions = [],
}: AppInfo): readonly { name?: string | undefined; port: number }[] {
  const mappings = container?.portMappings?.filter(({ hostPort }) => hostPort !== undefined);
  return mappings?.map(({ name, containerPort }) => ({ name, port: containerPort })) ?? portDefinitions;
}

// The host ports that an app names, instead of leaving the choice to Marathon.

import type { AppJson } from './types.ts';

/** What determines an app's ports on its node. */
export type PortDemand = Partial<Pick<AppJson, 'container' | 'portDefinitions' | 'requirePorts'>>;

/** Lists the fixed host ports that each instance of an app needs. */
export function listFixedHostPorts({ container, portDefinitions = [], requirePorts }: PortDemand): number[] {
  const mapped = (container?.portMappings ?? []).map(({ hostPort = 0 }) => hostPort);
  const own = requirePorts ? portDefinitions.map(({ port }) => port) : [];
  return [...mapped, ...own].filter((port) => port !== 0);
}

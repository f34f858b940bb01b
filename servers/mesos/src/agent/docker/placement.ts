import type { ServerSettings } from '#protocols/devcluster/server-settings';

/** The cluster and node that an agent's tasks belong to; outside of a cluster, they run on the engine's own host. */
export type NodePlacement = Partial<
  Pick<
    ServerSettings,
    'cluster' | 'node' | 'network' | 'nodeContainer' | 'overlayNetworks' | 'subpathVolumes' | 'ownVolumes' | 'routerUrl'
  >
>;

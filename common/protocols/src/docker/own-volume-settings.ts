// The library's declarations reach this type, so this file must import nothing that needs the types of Node.js.

export interface OwnVolumeSettings {
  cluster: string;
  /** The node's volume, whose label has the folder of the cluster's record. */
  nodeVolume: string;
}

/** @internal */
export const nameOwnVolume = (cluster: string, name: string): string => `devcluster-${cluster}.volume.${name}`;

/** The paths of Node.js and of the node host's program in the embedded image. */
export const nodeHostPaths = {
  node: '/usr/local/bin/node',
  host: '/opt/devcluster/dist/node-host.cjs',
} as const;

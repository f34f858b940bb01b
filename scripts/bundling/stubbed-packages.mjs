import { fileURLToPath } from 'node:url';

const nothing = fileURLToPath(new URL('nothing.cjs', import.meta.url));

/** The Docker client loads these for engines over SSH and for BuildKit's sessions. They are large, and in part native. */
const unusedByDockerode = ['ssh2', '@grpc/grpc-js', '@grpc/proto-loader', 'protobufjs'];
/** Only the default renderer of listr2 loads these. */
const unusedByListr = ['log-update', 'cli-truncate', 'wrap-ansi'];

/** The packages for features that devcluster doesn't use. The bundles hold an empty module in their place. */
export const stubbedPackages = Object.fromEntries(
  [...unusedByDockerode, ...unusedByListr].map((name) => [name, nothing]),
);

/** Labels on all parts of a cluster in a Docker engine, whether devcluster or an agent has created them. */
export const dockerLabels = {
  cluster: 'devcluster.cluster',
  node: 'devcluster.node',
  component: 'devcluster.component',
  configHash: 'devcluster.config-hash',
  /**
   * `node`, `holder`, `service`, `task`, `inspection`, `port-forwarder`, `router`, `network`, `named-network` or
   * `volume`. A holder is the container that owns a node's network namespace.
   */
  kind: 'devcluster.kind',
  /** The folder of the cluster's record, which distinguishes clusters with the same name. */
  folder: 'devcluster.folder',
  /** This label is on the port forwarder's volume. It has JSON of the CI job that started the cluster, if one did. */
  ciJob: 'devcluster.ci-job',
  /** This label is on an empty volume. It has the id that the owner's state folder has too. */
  owner: 'devcluster.owner',
  /** This label is on the same volume. It has JSON of the repository that the cluster belongs to, if there is one. */
  repository: 'devcluster.repository',
  /** This label is on a node's volume whose subpaths tasks mount. It outlasts a lost record, as the data does. */
  mountsSubpaths: 'devcluster.mounts-subpaths',
  /** On an agent's own volume: the id of the container whose folder was copied into it. */
  copiedFrom: 'devcluster.copied-from',
  /** This label is on an empty volume. It names a network of `network.dockerNetworks` that the cluster needs. */
  claim: 'devcluster.network-claim',
  /** JSON of the `Build` whose program a node's container runs. */
  build: 'devcluster.build',
} as const;

/** Additional labels by which an agent finds its task containers. */
export const taskLabels = {
  /** The agent's work folder, which is unique. */
  workDir: 'devcluster.agent-dir',
  agent: 'devcluster.agent',
  framework: 'devcluster.framework',
  task: 'devcluster.task',
  /** Mesos' id of the container. */
  container: 'devcluster.container',
  /** The sizes of `stdout` and `stderr` in the sandbox before the container wrote to them. */
  logStart: 'devcluster.log-start',
} as const;

/** The label of the images that `deploy` has built. */
export const builtImageLabel = 'devcluster.deploy.source';

/** The prefix of a built image's name, unless the user chooses the name. Such an image is never pulled. */
export const localImagePrefix = 'devcluster/';

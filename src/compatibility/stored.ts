import type { Build } from '#support/package/build-info';

/**
 * A stored record that names the build which wrote it. Records of 0.1.0 (57d14b0 and b77af15) have no such
 * stamp, and are recognised by their content.
 *
 * Some formats can't hold a stamp, so it is stored elsewhere:
 *
 * - for ZooKeeper's log and snapshots, in `server.json` beside them
 * - for Marathon's documents in ZooKeeper, in the znode `writer`
 * - for secrets, whose files hold only the value, and for tasks' records, which a shell writes, in the cluster's record
 *
 * Those two releases can read stamped records. When they change one, they may leave a later build's stamp in it.
 */
export interface Stamped {
  writtenBy?: Build | undefined;
}

// The state of the save that precedes the removal of a cluster.

import { messageOf } from '#support/errors';
import type { OpenCluster } from '../../../../cluster/context.ts';
import type { AgentDisk } from '../../../../cluster/data/agents/types.ts';
import type { UnitStatus } from '../../../../runtime/types.ts';
import type { OperationContext } from '../../../context.ts';
import type { FinalSnapshotKind, SavedData, SaveFailure } from '../../down-snapshots.ts';
import type { SnapshotStore } from '../../store.ts';
import type { ManifestHeader } from '../manifest.ts';
import type { Coverage } from './coverage.ts';

/** The steps fill this in as they go, so that their work is known after a failure or a signal. */
export interface FinalSave {
  context: OperationContext;
  cluster: OpenCluster;
  kind: FinalSnapshotKind;
  store: SnapshotStore;
  /** Is set once the cluster is known to have data. */
  header?: ManifestHeader;
  stoppedUnits: UnitStatus[];
  /** The cluster's removal closes these, so only an interrupted save has to. */
  disks: AgentDisk[];
  saved: SavedData;
  /** A step that fails notes that here, and the save goes on, since `down` may delete whatever isn't saved. */
  failures: SaveFailure[];
  coverage?: Coverage;
  hasNoAppData?: boolean;
}

export const firstLineOf = (error: unknown): string => messageOf(error).split('\n', 1)[0]!;

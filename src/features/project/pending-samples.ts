/**
 * Remembers that the `up` that created a cluster has failed before it reached the samples. Their absence alone could
 * also mean that the user has removed them. The marker is a file, since changing the record needs the cluster's lock.
 */

import { unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';

const markerOf = ({ env }: OperationContext, cluster: string) =>
  join(statePaths(env).cluster(cluster).folder, 'samples-pending');

export function markSamplesPending(context: OperationContext, cluster: string): Promise<void> {
  return writeFile(markerOf(context, cluster), '', { mode: 0o600 });
}

/** @returns whether this call has removed the marker, which is true for only one of several concurrent commands */
export function clearPendingSamples(context: OperationContext, cluster: string): Promise<boolean> {
  return unlink(markerOf(context, cluster)).then(
    () => true,
    () => false,
  );
}

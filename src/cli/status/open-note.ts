import { describeOpenCluster } from '../../config/isolation.ts';
import { readRecordIfIntact } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';

/** Says why a cluster isn't isolated, which only its record knows. */
export async function readOpenNote(context: CommandContext, name: string): Promise<string | undefined> {
  const record = await readRecordIfIntact(context, name);
  return record && describeOpenCluster(record);
}

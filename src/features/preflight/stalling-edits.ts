// Warns of stalling upgrades for the commands that read no file, such as `update`, `restart` and `rollback`.
import type { MarathonClient } from '../../clients/marathon.ts';
import { canStallUpgrades } from '../../protocols/marathon/upgrade-stall.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import type { OperationContext } from '../context.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import type { StoredVersion } from '../versions/restore-plan.ts';
import { formatFindings } from './findings.ts';
import { checkStallingDefinition, findStallingChanges } from './stalling-upgrades.ts';
import type { ParsedDefinition } from './types.ts';
import { parseDefinitions } from './workloads.ts';

/** Warns if replacing the tasks of `current` by those of `next` can stall, or if later upgrades of `next` will. */
export async function warnOfStallingEdit(
  { progress }: Pick<OperationContext, 'progress'>,
  marathon: Pick<MarathonClient, 'app' | 'apps' | 'info'>,
  current: StoredVersion,
  next: StoredVersion,
): Promise<void> {
  const workloads = parseVersion(next);
  const findings = [...workloads.flatMap(checkStallingDefinition), ...(await findStallingChanges(marathon, workloads))];
  if (findings.length === 0) return;
  // If the definition had the fault before, the warning is only repeated on a Marathon that really stalls.
  const hadFault = parseVersion(current).flatMap(checkStallingDefinition).length > 0;
  if (hadFault && !(await marathon.info().then(canStallUpgrades, fallBackTo(true)))) return;
  for (const paragraph of formatFindings(findings)) progress.warn(paragraph);
}

function parseVersion(version: StoredVersion): ParsedDefinition[] {
  return parseDefinitions([{ source: '', apps: [toAppDefinition(version)], groups: [] }]).workloads;
}

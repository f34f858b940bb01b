// What snapshots record and check for the catalog's entries, whose data only opens with some versions and options.

import type { AppInfo } from '#protocols/marathon/types';
import { isPodStatus } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { JournalSwap } from '../../../cluster/state/snapshot-journal.ts';
import { compareEntryData } from '../../catalog/data-compatibility.ts';
import { type DataEnvironment, type EntryDataInfo, readEntryDataInfo } from '../../catalog/data-info.ts';
import { adoptRestoredData } from '../../catalog/data-label.ts';
import { entryNameOf } from '../../catalog/installed.ts';
import type { ClusterVolumes, Session } from '../../recovery/session.ts';
import type { SavedApp } from './manifest.ts';

const toEnvironment = ({ context, destination }: Session): DataEnvironment => ({
  runtime: destination.cluster.plan.runtime,
  env: context.env,
});

function listAppsWithVolumes({ workloads, apps }: ClusterVolumes): AppInfo[] {
  return workloads.flatMap((each) => (isPodStatus(each) || !apps.some(({ id }) => id === each.id) ? [] : each));
}

/** Describes the data of each app. Those that aren't from the catalog have no description. */
export async function describeEntries(
  session: Session,
  inventory: ClusterVolumes,
): Promise<Map<string, EntryDataInfo | undefined>> {
  const describe = async (app: AppInfo) => [app.id, await readEntryDataInfo(app, toEnvironment(session))] as const;
  return new Map(await Promise.all(listAppsWithVolumes(inventory).map(describe)));
}

/** @throws DevclusterError SNAPSHOT_INCOMPATIBLE if an entry couldn't use its saved data */
export async function checkEntries(
  session: Session,
  inventory: ClusterVolumes,
  savedApps: readonly SavedApp[],
  isTrusted: boolean,
): Promise<{ labels: JournalSwap['labels']; warnings: string[] }> {
  const labels: JournalSwap['labels'] = {};
  const warnings: string[] = [];
  for (const app of listAppsWithVolumes(inventory)) {
    const savedApp = savedApps.find(({ id }) => id === app.id);
    const current = savedApp && (await readEntryDataInfo(app, toEnvironment(session)));
    if (!current) continue;
    // An earlier release may have saved no description, so that the data is only known to have no random password.
    const saved = savedApp.entry ?? { ...current, secrets: [], password: undefined };
    const { conflicts, ...comparison } = savedApp.entry
      ? compareEntryData(app.id, saved, current)
      : { conflicts: [], warnings: [] };
    if (conflicts[0]) {
      const message = conflicts.map((conflict) => conflict.message).join('\n');
      throw new DevclusterError('conflict', 'SNAPSHOT_INCOMPATIBLE', message, { hint: conflicts[0].hint });
    }
    const safe = isTrusted ? { saved } : omitUnsafePassword(app.id, saved, current);
    const adopted = await adoptRestoredData(app, safe.saved, toEnvironment(session));
    labels[app.id] = adopted.labels;
    warnings.push(...comparison.warnings, ...(safe.warning ? [safe.warning] : adopted.warnings));
  }
  return { labels, warnings };
}

/** Matches a password that means nothing to a shell, whether it is quoted or not. */
const plainPassword = /^[\p{L}\w][\p{L}\w.+=/@%:,!#^-]*$/u;

/**
 * A placeholder may put a password into a command, also in a later deployment, and no quoting is right for every command.
 * So one from somebody else's file is only adopted if a shell can't act on it, or if the entry has it already.
 */
export function omitUnsafePassword(
  id: string,
  saved: EntryDataInfo,
  current: EntryDataInfo,
): { saved: EntryDataInfo; warning?: string } {
  const { password } = saved;
  if (!password || password === current.password || plainPassword.test(password)) return { saved };
  const warning = adaptCommands`${id} keeps its password, since the saved one has characters that a shell would act on. If you trust the file, take that password from its manifest.json, and run \`devcluster catalog add ${current.entry} --name ${entryNameOf(id)} --set password=…\`. Until then, the restored data may refuse logins.`;
  return { saved: { ...saved, password: '' }, warning };
}

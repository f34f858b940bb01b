// Words what `decideDown` has decided. Everything in this file is pure.

import { adaptCommands } from '#support/command-lines';
import type { Listing } from '../../../cluster/data/listing.ts';
import { describeGaps, listUnsavedData, type SaveOutcome } from '../../snapshots/down-snapshots.ts';
import type { DownCall, DownMessage, Findings } from '../types.ts';

interface SavePlan {
  saves: boolean;
  keepsDataOnFailure: boolean;
}

const warn = (text: string): DownMessage => ({ level: 'warn', text });
const note = (text: string): DownMessage => ({ level: 'note', text });

/** Names what a removal deletes, for the countdown. */
export function describeLoss(call: DownCall, found: Findings, plan: SavePlan): DownMessage[] {
  const { cluster, lostDaemon, preview: { data = [], secrets, readError } = {} } = found;
  const warnOfDeleting = (what: string) => warn(`removing '${cluster}' deletes ${what}`);
  if (lostDaemon)
    return [
      warnOfDeleting(`its record and secrets, although its Docker daemon at ${lostDaemon} can't be reached`),
      note("This can't be undone, and nothing can be saved until that daemon is back."),
    ];
  if (readError)
    return [
      warnOfDeleting(`any data and secrets that it has, which can't be listed: ${readError}`),
      note("No snapshot can be saved, so this can't be undone."),
    ];
  const messages = data.length > 0 ? [warnOfDeleting(data.join(', and ')), ...describeUndo(call, found, plan)] : [];
  const lostSecrets = secrets && describeSecrets(secrets);
  if (!lostSecrets) return messages;
  return [
    ...messages,
    warnOfDeleting(lostSecrets),
    note("Deleting secrets can't be undone: no snapshot or source has their values."),
  ];
}

/** Names the data that is about to be deleted without a copy, unless the countdown has named all of it. */
export function describeUnsavedData({ cluster, preview }: Findings, save: SaveOutcome): DownMessage[] {
  const unsaved = listUnsavedData(save);
  if (unsaved.length === 0) return [];
  const reason = explainUnsavedData(save);
  if (!save.hasSnapshot)
    return [warn(`No snapshot of '${cluster}' can be saved, so its data is deleted without a copy. ${reason}.`)];
  if (unsaved.every((data) => preview?.forecast?.gaps.includes(data))) return [];
  return [warn(`The snapshot of '${cluster}' lacks ${unsaved.join(', and ')}. ${reason}.`)];
}

/** Returns sentences, the last of them without its full stop. */
export function explainUnsavedData({ failures, gaps }: SaveOutcome): string {
  const reasons = new Set(failures.map(({ reason }) => reason));
  return [...reasons, ...(gaps.length > 0 ? [describeGaps(gaps)] : [])].join('. ');
}

function describeSecrets(secrets: Listing<string>): string | undefined {
  if (!secrets.isKnown) return `any secrets that it has, which can't be listed: ${secrets.reason}`;
  const names = secrets.items;
  return names.length > 0 ? `the ${names.length === 1 ? 'secret' : 'secrets'} ${names.join(', ')}` : undefined;
}

function describeUndo(call: DownCall, found: Findings, { saves, keepsDataOnFailure }: SavePlan): DownMessage[] {
  const { forecast, startCommand } = found.preview ?? {};
  if (!saves || !forecast)
    return [
      warn(`No snapshot is saved${call.isInCi ? ' where CI is set' : ''}, so this can't be undone.`),
      adviseSaving(call, found),
    ];
  if (!forecast.hasSnapshot)
    return [
      warn(`No snapshot can be saved, so this can't be undone. ${explainUnsavedData(forecast)}.`),
      ...(startCommand ? [adviseSaving(call, found)] : []),
    ];
  const unsaved = listUnsavedData(forecast).join(', nor ');
  const messages = unsaved
    ? [warn(`A snapshot is saved first, but it can't cover ${unsaved}. That part can't be undone.`)]
    : [
        note('A snapshot of that data is saved first, unless you add --yes.'),
        note('With that snapshot, the deletion can be undone.'),
      ];
  if (!keepsDataOnFailure) messages.push(note('If saving fails, the data is deleted all the same.'));
  return messages;
}

/** Each command has a line of its own, so that a narrow terminal doesn't break it. */
function adviseSaving({ target }: DownCall, { cluster, preview }: Findings): DownMessage {
  const option = target === 'own' ? '' : ` -c ${cluster}`;
  const starts = { start: adaptCommands`  devcluster start${option}`, up: adaptCommands`  devcluster up${option}` };
  const start = preview?.startCommand ? [starts[preview.startCommand]] : [];
  return note(['To save the volumes first:', ...start, adaptCommands`  devcluster snapshot save${option}`].join('\n'));
}

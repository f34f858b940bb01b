import { normalizeId } from '#protocols/marathon/definition/path-id';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { shortCommit } from '../../features/builds/code-version.ts';
import { type AppVersion, appHistory, listCommitNotes, summarizeDifferences } from '../../features/versions/history.ts';
import { forgetRecoveredVersions, withSeenFailures } from '../../features/versions/seen-failures.ts';
import { openStopRecords } from '../../features/versions/stop-records.ts';
import { readAliases } from '../../features/versions/stored-aliases.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import type { Style } from '../table/spec.ts';
import { formatTable } from '../terminal/table.ts';

const defaultLimit = 10;

/** `history APP`: lists the versions that can be restored, newest first. */
export async function run(context: Context<'history'>): Promise<void> {
  const destination = await openDestination(context);
  const id = normalizeId(context.arguments.app);
  const aliases = await readAliases(context, destination);
  const stopVersions = openStopRecords(context, destination).read(id).versions;
  const limit = context.options.limit ?? defaultLimit;
  await forgetRecoveredVersions(destination, [id]);
  const versions = await appHistory(withSeenFailures(destination), id, limit, aliases[id], stopVersions);
  context.output.result(versions, formatVersions(versions, context.output.style));
}

function formatVersions(versions: readonly AppVersion[], style: Style): string {
  const rows = versions.map((each) => {
    const { version, current, commit, differences, failure } = each;
    const failureNotes = failure ? [style.red(`failed: ${sanitizeForTerminal(failure, false).split('\n')[0]}`)] : [];
    return [
      current ? style.green('*') : ' ',
      version,
      commit ? shortCommit(commit) : '–',
      summarizeDifferences(differences),
      [...failureNotes, ...(each.stopped ? ['stopped'] : []), ...listCommitNotes(each)].join('; '),
    ];
  });
  return formatTable([['', 'VERSION', 'COMMIT', 'CHANGED', ''].map(style.bold), ...rows], style);
}

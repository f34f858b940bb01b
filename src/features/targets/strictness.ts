// Decides whether strict mode applies to a destination, for the commands and the library alike.

import { isKnownVersion } from '#protocols/marathon/known-version';
import { isRefusal } from '#protocols/operations/refusal';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { readStrictMode } from '../../compatibility/strict-mode.ts';
import { settings } from '../../config/settings.ts';

/**
 * A strict cluster stays so until the next `up`, since its Marathon does.
 * @param chosen is the value of `--strict` or of the command's file, if there is one
 */
export function isClusterStrict({ config }: Pick<ClusterRecord, 'config'>, chosen?: boolean): boolean {
  const { isMarathonStrict, areCommandsStrict } = readStrictMode(config.strict, settings.strict.default);
  return isMarathonStrict || (chosen ?? areCommandsStrict);
}

/** The rules are facts only about Marathon 1.11, so another or an unknown version is strict only by the user's choice. */
export async function isTargetStrict(marathon: Pick<MarathonClient, 'info'>, chosen?: boolean): Promise<boolean> {
  if (chosen !== undefined) return chosen;
  // A user may lack the right to read the version. An outage must not turn strict mode off.
  const info = await marathon.info().catch((error: unknown) => (isRefusal(error) ? undefined : Promise.reject(error)));
  return isKnownVersion(info?.version ?? '');
}

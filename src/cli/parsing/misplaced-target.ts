import { amendError, type DevclusterError, valueOr } from '#support/errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { describeTargetAlternative, isCommandWithIds } from '../cluster/ids-on-targets.ts';
import type { CommandSpec } from '../table/spec.ts';
import { ParseError, parseArguments } from './parse.ts';

/**
 * Explains why `stop /shop/web --target prod` was rejected: `stop` has no such option, and another command does its job
 * on a target.
 * @returns the error with that command as its hint, or undefined if it has another cause
 */
export function explainMisplacedTarget(
  error: unknown,
  argv: readonly string[],
  commands: readonly CommandSpec[],
): DevclusterError | undefined {
  if (!(error instanceof ParseError) || error.option?.split('=')[0] !== '--target') return undefined;
  const words = argv.flatMap((word) =>
    word.startsWith('--target=') ? ['--target', word.slice('--target='.length)] : word,
  );
  const position = words.indexOf('--target');
  const target = words[position + 1];
  // `local` is the user's own cluster, for which the command is the right one.
  if (!target || target.startsWith('-') || target === 'local') return undefined;
  const request = valueOr(() => parseArguments(words.toSpliced(position, 2), commands), undefined);
  if (request?.kind !== 'command' || !isCommandWithIds(request.command.name)) return undefined;
  const [id] = Object.values(request.arguments).flat();
  // The other arguments of `stop`, `start` and `restart` are nodes and services, which a target doesn't have.
  if (!id || ('parts' in request.arguments && !id.startsWith('/'))) return undefined;
  // A URL with a password is never repeated.
  const name = target.includes('@') ? 'URL' : formatShellLine([target]);
  return amendError(error, { hint: describeTargetAlternative(request.command.name, id, name) });
}

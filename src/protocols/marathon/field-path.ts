import { valueOr } from '../../support/errors.ts';

/**
 * Paths to the fields of an app or a pod, as `update --set` and patches write them: `env.COLOR`, `healthChecks.0.path`,
 * `container.portMappings[containerPort=80].hostPort`.
 */

/** A key of a map or a position in a list; or the text in brackets, which selects existing items of a list. */
export type PathStep = string | { selector: string; isQuoted: boolean };

/** The maps whose values are text and whose keys may contain dots. */
export const textMaps: ReadonlySet<unknown> = new Set(['env', 'environment', 'labels']);

/** Whether users choose the keys of the map at this path. */
export function isNamedMap(steps: readonly PathStep[]): boolean {
  return steps.at(-2) !== 'secrets' && (steps.at(-1) === 'secrets' || textMaps.has(steps.at(-1)));
}

/** Parses a path. @returns undefined if the text is not one */
export function parseFieldPath(text: string): PathStep[] | undefined {
  const parsed = readFieldPath(text);
  return parsed?.rest === '' ? parsed.steps : undefined;
}

/** Reads the path at the start of a text; it ends before an `=` that isn't in brackets. */
export function readFieldPath(text: string): { steps: PathStep[]; rest: string } | undefined {
  const steps: PathStep[] = [];
  let rest = `.${text}`;
  while (rest !== '' && !rest.startsWith('=')) {
    const next = rest.startsWith('[') ? readBrackets(rest, steps) : readKey(rest, steps);
    if (!next || next.step === '__proto__' || steps.length === maxSteps) return undefined;
    steps.push(next.step);
    rest = rest.slice(next.length);
  }
  return { steps, rest };
}

const maxSteps = 100;

type ReadStep = { step: PathStep; length: number } | undefined;

function readKey(text: string, above: readonly PathStep[]): ReadStep {
  const isWholeRest = isNamedMap(above) && textMaps.has(above.at(-1));
  const key = (isWholeRest ? /^\.([^=]+)/ : /^\.([^.=[\]]+)/).exec(text)?.[1];
  return key === undefined ? undefined : { step: key, length: key.length + 1 };
}

/** Brackets may contain one more level of them, as a regular expression does. Any other text needs JSON's quotes. */
function readBrackets(text: string, above: readonly PathStep[]): ReadStep {
  const [whole, quoted, plain] = /^\[(?:("(?:[^"\\]|\\.)*")|((?:[^[\]]|\[[^[\]]*\])+))\]/.exec(text) ?? [];
  const selector = quoted === undefined ? plain : valueOr((): string | undefined => JSON.parse(quoted), undefined);
  if (whole === undefined || selector === undefined) return undefined;
  return { step: isNamedMap(above) ? selector : { selector, isQuoted: quoted !== undefined }, length: whole.length };
}

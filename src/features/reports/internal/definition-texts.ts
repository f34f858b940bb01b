// Removes texts from the definitions in a support bundle because of where they stand, since no pattern recognises every
// secret. The names of fields and variables stay, as do numbers.
import { removedMarker } from '#support/secrets/uri-credentials';
import { isObject } from '#support/values/is-object';
import { mayHaveShellValues } from '../../definitions/masked-values.ts';

type Steps = readonly unknown[];

/** Marathon adds these fields to a definition. */
const stateField = /^(?:id|version|versionInfo|tasks|lastTaskFailure|deployments|readinessCheckResults)$/;
/** Marathon accepts only its own words in these fields. */
const keywordField = /^(?:type|kind|mode|protocol|killSelection|taskLostBehavior|unreachableStrategy)$/;
/** These fields have names that the user has chosen as their keys. */
const mapField = /^(?:env|environment|labels|options)$/;
/** This matches a short number, a switch, or one URL, of which a bundle keeps only the scheme, host and port. */
const harmlessValue =
  /^(?:\d{0,5}|true|false|[a-z][a-z\d+:]*:\/\/(?:[^\s"<>/?#;\\]*@)?[\w.:,[\]-]*(?:[/?#;][^\s"<>]*)?)$/;

/** Whether a text belongs to the value of a variable, also of one that Docker's parameters or a patch set. */
export function isVariableValue(steps: Steps): boolean {
  const start = steps.findIndex((step) => /^(?:env|environment|variables|parameters)(?:\.|$)/.test(String(step)));
  const isName = steps.length > start + 2 && /^(?:secret|key|name)$/.test(String(steps.at(-1)));
  return start >= 0 && (!isName || steps[start] === 'variables');
}

/** Removes the values of variables, and all free text of the apps and pods that may have values from a shell. */
export function removeDefinitionTexts<T>(content: T): T {
  const visit = (value: unknown, steps: Steps, isFromShell: boolean): unknown => {
    if (typeof value === 'string') return isRemoved(value, steps, isFromShell) ? removedMarker : value;
    if (Array.isArray(value)) return value.map((item, i) => visit(item, [...steps, i], isFromShell));
    if (!isObject(value)) return value;
    const hasShellValues = isDefinition(value) && mayHaveShellValues(value);
    const members = Object.entries(value).map(([name, member]) => [
      name,
      visit(member, [...steps, name], isFromShell || (hasShellValues && !stateField.test(name))),
    ]);
    return Object.fromEntries(members);
  };
  return visit(content, [], false) as T;
}

function isRemoved(text: string, steps: Steps, isFromShell: boolean): boolean {
  if (!isFromShell) return isVariableValue(steps) && !harmlessValue.test(text);
  const isKeyword = keywordField.test(String(steps.at(-1))) && !mapField.test(String(steps.at(-2)));
  return text !== '' && !isKeyword;
}

/** A task has an id and a version too, but its id isn't a path. */
function isDefinition({ id, version }: Readonly<Record<string, unknown>>): boolean {
  return typeof id === 'string' && id.startsWith('/') && version !== undefined;
}

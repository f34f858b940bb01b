// Replaces variables in the syntax that Compose files and Dockerfiles share.

/** This stands for a variable that has neither a value nor a default. */
export const unresolved = '$?';

const variable = /\$(\w+)|\$\{(\w+)(?:(:?[-+?])([^${}]*))?\}/g;
/** Values that repeat each other can't make a text longer than this. */
const maxLength = 4000;

/** Replaces each variable by its value or its default, which may have two more levels of variables. */
export function interpolate(text: string, values: ReadonlyMap<string, string> = new Map()): string {
  // Until the end, control characters stand for an escaped dollar sign and for an unresolved variable.
  const [dollar, unset] = ['\x01', '\x02'];
  const replace = (_: string, bare?: string, braced = '', operator = '', word = ''): string => {
    const value = values.get(bare ?? braced);
    const isSet = operator.startsWith(':') ? Boolean(value) : value !== undefined;
    if (operator.endsWith('+')) return isSet ? word : '';
    return operator.endsWith('-') && !isSet ? word : (value ?? unset);
  };
  let result = text.replaceAll('$$', dollar);
  for (let depth = 0; depth < 3; depth++) result = result.slice(0, maxLength).replace(variable, replace);
  return result.replace(/\$\??/g, unset).replaceAll(unset, unresolved).replaceAll(dollar, '$');
}

import type { Patch } from '../../config/types.ts';
import { parseDefinitionTexts } from './files.ts';
import type { DefinitionText } from './parse.ts';
import { identifyByPath, patchDocument } from './patches.ts';
import { shellVariableOf, type TemplateVariables } from './variables.ts';

/** Lists the unset variables of the shell that nobody has to set, since patches replace every field that uses them. */
export async function listReplacedVariables(
  texts: readonly DefinitionText[],
  { declared, env }: TemplateVariables,
  patches: readonly Patch[] = [],
): Promise<string[]> {
  const unset = Object.values(declared)
    .flatMap((value) => shellVariableOf(value) ?? [])
    .filter((name) => env[name] === undefined);
  if (unset.length === 0 || patches.length === 0) return [];
  const toMarker = (name: string) => `unset-${name}-unset`;
  const markers = Object.fromEntries(unset.map((name) => [name, toMarker(name)]));
  const files = await parseDefinitionTexts(texts, { declared, env: { ...env, ...markers } });
  const patched = JSON.stringify(
    files.map(({ path, document }) => patchDocument(identifyByPath(path, document, patches), patches)),
  );
  return unset.filter((name) => !patched.includes(toMarker(name)));
}

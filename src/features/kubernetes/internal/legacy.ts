// Rewrites what only older versions of Marathon accept, since the conversion reads definitions as Marathon 1.11 does.
import type { AppInput } from '../../../clients/marathon.ts';
import { type Definitions, mapApps } from '../../definitions/definition.ts';
import { patchDefinition } from '../../definitions/patches.ts';
import { findRepairs } from '../../preflight/legacy-syntax.ts';
import type { ConversionWarning } from './manifest.ts';

/**
 * Applies the repairs that `init --from` would write as patches.
 * @param isValid tells whether an app or pod needs no repair
 * @returns `warnings` names the fields that were removed
 */
export function repairLegacySyntax(
  given: readonly Definitions[],
  isValid: (app: AppInput, id: string) => boolean,
): { definitions: Definitions[]; warnings: ConversionWarning[] } {
  const warnings: ConversionWarning[] = [];
  const repair = (app: AppInput, id: string): AppInput => {
    const repairs = isValid(app, id) ? [] : findRepairs(app, { keepsExternalVolumes: true });
    for (const { field, problem, edits } of repairs)
      if (edits.remove) warnings.push({ app: id, field, text: `${problem}, so it is left out.`, at: [] });
    const patches = repairs.map(({ edits }) => ({ app: '*', ...edits }));
    return patchDefinition(app, id, patches) as AppInput;
  };
  return { definitions: given.map((each) => mapApps(each, repair)), warnings };
}

// Rejects the patterns of constraints that Java rejects, as upstream Marathon does. The embedded Marathon's API accepts
// those that are valid in JavaScript, since stored definitions may have them.
import { findPatternProblem } from '#protocols/marathon/patterns/match';
import type { PodDefinition, PodJson } from '#protocols/marathon/pods';
import type { AppDefinition, AppInfo, FieldErrors } from '#protocols/marathon/types';

type Constraints = readonly (readonly (string | undefined)[])[];
type Volume = object & { persistent?: { constraints?: Constraints } };

interface PatternField {
  path: string;
  pattern: string;
}

/** @param deployed the app or pod as Marathon has it, whose patterns may stay */
export function validateNewPatterns(
  definition: AppDefinition | PodDefinition,
  deployed: AppInfo | PodJson | undefined,
): FieldErrors[] {
  const kept = deployed ? listPatterns(deployed).map(({ pattern }) => pattern) : [];
  return listPatterns(definition).flatMap(({ path, pattern }) => {
    const problem = kept.includes(pattern) ? undefined : findPatternProblem(pattern);
    return problem?.code === 'invalid' ? [{ path, errors: [`its pattern ${problem.reason}`] }] : [];
  });
}

function listPatterns(workload: AppDefinition | AppInfo | PodDefinition | PodJson): PatternField[] {
  if (!('containers' in workload))
    return [...listIn('', workload.constraints), ...listInVolumes('/container', workload.container?.volumes)];
  const constraints =
    'constraints' in workload
      ? workload.constraints
      : workload.scheduling?.placement?.constraints?.map((each) => [each.fieldName, each.operator, each.value]);
  return [...listIn('/scheduling/placement', constraints), ...listInVolumes('', workload.volumes)];
}

function listIn(path: string, constraints: Constraints = []): PatternField[] {
  return constraints.flatMap(([, operator, pattern], index) =>
    operator?.endsWith('LIKE') && pattern !== undefined ? [{ path: `${path}/constraints(${index})`, pattern }] : [],
  );
}

function listInVolumes(path: string, volumes: readonly Volume[] = []): PatternField[] {
  return volumes.flatMap(({ persistent }, index) =>
    listIn(`${path}/volumes(${index})/persistent`, persistent?.constraints),
  );
}

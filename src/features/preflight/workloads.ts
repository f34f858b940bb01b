/** Reads definitions as Marathon would, so that the checks see one form of each field. */
import { defaultModelConfig } from '#protocols/marathon/definition/config';
import { explainErrors } from '#protocols/marathon/definition/explain';
import { parentOf, topLevelOf } from '#protocols/marathon/definition/path-id';
import type { Problem } from '#protocols/marathon/definition/problem';
import type { PodContainer } from '#protocols/marathon/pods';
import type { AppDefinition } from '#protocols/marathon/types';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { patchDefinition } from '../definitions/patches.ts';
import { namePlaceholder } from '../definitions/placeholders.ts';
import { completeDefinition } from '../definitions/validate.ts';
import { createFinding, patch } from './findings.ts';
import { readRoleEnforcement } from './internal/enforced-roles.ts';
import { findRepairs } from './legacy-syntax.ts';
import type { Finding, ParsedDefinition } from './types.ts';

/** Stands for the cluster's own network, which apps get if they name none. */
export const defaultNetwork = '(default)';

const anyRole = 'marathon';
const features = new Set(['secrets', 'gpu_resources', 'task_killing', 'vips']);
const modelConfig = { ...defaultModelConfig, features, mesosRole: anyRole, defaultNetworkName: defaultNetwork };

/**
 * Completes all apps and pods. Those with legacy syntax are repaired first, so that their other problems show too.
 * @returns `invalid` has what no patch repairs; `workloads` has such an app without those fields, if the rest is valid
 */
export function parseDefinitions(definitions: readonly Definitions[]): {
  workloads: ParsedDefinition[];
  repairs: Finding[];
  invalid: Finding[];
} {
  const [workloads, repairs, invalid]: [ParsedDefinition[], Finding[], Finding[]] = [[], [], []];
  // Of two definitions with one id, the later one is deployed.
  const apps = definitions.flatMap((each) =>
    allApps(each).map((app) => ({ ...app, file: each.source, patchedFields: each.patchedFields?.[app.id] })),
  );
  const enforcement = readRoleEnforcement(definitions.flatMap(({ groups }) => groups));
  for (const { id, file, definition, patchedFields } of new Map(apps.map((app) => [app.id, app])).values()) {
    let rawDefinition: ParsedDefinition['rawDefinition'] = definition;
    let result = completeLeniently(rawDefinition, id);
    if (!result.ok) {
      const neededRepairs = findRepairs(rawDefinition);
      for (const { edits, ...details } of neededRepairs)
        repairs.push(createFinding({ id, file }, { kind: 'syntax', ...details, fix: patch(edits) }));
      const patches = neededRepairs.map(({ edits }) => ({ app: '*', ...edits }));
      rawDefinition = patchDefinition(rawDefinition, id, patches);
      result = completeLeniently(rawDefinition, id);
    }
    if (!result.ok) {
      const errors = describeProblem(result.problem, { id, file, rawDefinition });
      invalid.push(...errors);
      const rejectedFields = errors.map(({ field }) => /\w+/.exec(field)?.[0]);
      const validFields = Object.entries(rawDefinition).filter(([field]) => !rejectedFields.includes(field));
      result = completeLeniently(Object.fromEntries(validFields), id);
    }
    if (result.ok)
      workloads.push({
        id,
        file,
        rawDefinition,
        spec: result.value,
        patchedFields,
        isRoleEnforced: enforcement.get(topLevelOf(id)),
      });
  }
  return { workloads, repairs, invalid };
}

/** Ignores roles and placeholders in the id, which other checks report. */
function completeLeniently(
  { role: _role, acceptedResourceRoles, ...app }: ParsedDefinition['rawDefinition'],
  writtenId: string,
) {
  const id = writtenId.replace(namePlaceholder, 'x');
  // An empty list of accepted roles is a syntax error, so it is kept for the validation.
  const roles = String(acceptedResourceRoles) === '' ? { acceptedResourceRoles } : {};
  const placement = app.scheduling?.placement;
  const scheduling = placement && { ...app.scheduling, placement: { ...placement, acceptedResourceRoles: undefined } };
  const context = { base: parentOf(id), roles: { default: anyRole, valid: [anyRole] }, now: '' };
  return completeDefinition({ ...app, ...roles, ...(scheduling && { scheduling }), id }, id, modelConfig, context);
}

function describeProblem({ body }: Problem, app: Omit<ParsedDefinition, 'spec'>): Finding[] {
  const errors = Array.isArray(body.details) ? body.details : [{ path: '/', errors: [body.message] }];
  return explainErrors(errors, app.rawDefinition).map(({ path, errors: messages }) =>
    createFinding(app, { kind: 'syntax', field: path, problem: `Marathon 1.11 rejects it: ${messages.join('; ')}` }),
  );
}

/** The completed definition of an app; undefined for a pod. */
export function appOf({ spec }: ParsedDefinition): AppDefinition | undefined {
  return 'containers' in spec ? undefined : spec;
}

/** The containers of a pod with their paths, which end with a dot; none for an app. */
export function podContainersOf({ spec }: ParsedDefinition): (PodContainer & { path: string })[] {
  return 'containers' in spec
    ? spec.containers.map((each) => ({ ...each, path: `containers[name=${each.name}].` }))
    : [];
}

/** The shell command or the arguments of a pod's container as one text. */
export function formatExec(exec: PodContainer['exec']): string {
  const words = Object.values(exec?.command ?? {}).flat();
  return words.join(' ');
}

import type { PodDefinition } from '../pods.ts';
import type { AppDefinition, FieldErrors, PathId, Timestamp } from '../types.ts';
import type { ModelConfig } from './config.ts';
import { moderniseApp } from './modernize.ts';
import { normaliseApp } from './normalize.ts';
import { normalisePod } from './normalize-pod.ts';
import { canonical, isRoot, parentOf, topLevelOf } from './path-id.ts';
import { bad, good, problems, type Result } from './problem.ts';
import type { RawApp, RawAppUpdate, RawPod } from './raw.ts';
import { validateApp, validateLegacy } from './validate.ts';
import { validatePod } from './validate-pod.ts';

/**
 * Turns a body that has passed the schema into a complete definition: converts legacy fields, validates it, and adds
 * the defaults. These are all of Marathon's checks that don't involve other apps. Source: api/v2/AppHelpers.scala of
 * Marathon.
 */

const invalid = (errors: readonly FieldErrors[]) => ({ ok: false, problem: problems.notValid(errors) }) as const;

export interface Roles {
  readonly default: string;
  readonly valid: readonly string[];
}

/**
 * Returns the default role of an app or pod at `id`, and the roles that it may have.
 * @param enforced whether its top-level group requires all apps to have the group's role
 * @param existing the role that the app or pod already has
 */
export function rolesAt(
  id: PathId,
  enforced: boolean,
  existing: string | undefined,
  { mesosRole }: ModelConfig,
): Roles {
  if (isRoot(parentOf(id))) return { default: mesosRole, valid: [mesosRole] };
  const groupRole = topLevelOf(id).slice(1);
  const valid = enforced ? [groupRole] : [mesosRole, groupRole];
  if (existing !== undefined) valid.push(existing);
  return { default: enforced ? groupRole : mesosRole, valid: [...new Set(valid)] };
}

/** Resolves the id and the dependencies against the group `base`. */
export function absolute<T extends RawAppUpdate>(raw: T, base: PathId): T {
  return {
    ...raw,
    ...(raw.id !== undefined && { id: canonical(raw.id, base) }),
    ...(raw.dependencies && { dependencies: raw.dependencies.map((id) => canonical(id, base)) }),
  };
}

/**
 * Finds a check that upstream can't even convert. Upstream then responds with this one message, and no other errors.
 */
function confusedCheck({ healthChecks, check }: RawApp): string | undefined {
  if (healthChecks?.some(({ protocol, command }) => protocol === 'COMMAND' && command === undefined))
    return 'illegal protocol COMMAND for non-command health check';
  const kinds = check && [check.http, check.tcp, check.exec].filter((kind) => kind !== undefined);
  return kinds && kinds.length !== 1 ? 'illegal RAML Check: expected one of http, tcp or exec checks' : undefined;
}

/** The complete definition of a well-typed body: converted, validated, with all defaults. */
export function completeApp(
  given: RawApp,
  config: ModelConfig,
  place: { readonly base: PathId; readonly roles: Roles; readonly now: Timestamp },
): Result<AppDefinition> {
  const raw = absolute(given, place.base);
  const legacy = validateLegacy(raw);
  if (legacy.length > 0) return invalid(legacy);
  const modern = moderniseApp(raw, config);
  if (!modern.ok) return modern;
  const app: RawApp = { ...modern.value, role: modern.value.role ?? place.roles.default };
  const confused = confusedCheck(app);
  if (confused !== undefined) return bad(500, { message: confused });
  const errors = validateApp(app, config, place.roles.valid);
  if (errors.length > 0) return invalid(errors);
  const unread = app.constraints?.find(([, operator]) => operator !== operator?.toUpperCase());
  if (unread) return bad(500, { message: `illegal constraint specification ${unread.join(',')}` });
  const { version: _v, versionInfo: _i, ...unversioned } = app;
  return good(normaliseApp(unversioned, config, { base: place.base, role: place.roles.default, now: place.now }));
}

/** The complete definition of a well-typed body: validated, with all defaults. Its id is absolute. */
export function completePod(
  given: RawPod,
  config: ModelConfig,
  place: { readonly roles: Roles; readonly now: Timestamp },
): Result<PodDefinition> {
  const raw: RawPod = { ...given, role: given.role ?? place.roles.default };
  const errors = validatePod(raw, config, place.roles.valid);
  if (errors.length > 0) return { ok: false, problem: problems.notValid(errors) };
  return good(normalisePod(raw, config, raw.role ?? place.roles.default, place.now));
}

// Validates definitions and fills in Marathon's defaults without a running Marathon, as the first step of the
// conversion.
import type { AppInput } from '../../clients/marathon.ts';
import { defaultModelConfig } from '../../protocols/marathon/definition/config.ts';
import { parentOf, rootPath, toAbsoluteId } from '../../protocols/marathon/definition/path-id.ts';
import type { PodDefinition } from '../../protocols/marathon/pods.ts';
import type { AppDefinition } from '../../protocols/marathon/types.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { completeDefinition, type MarathonReader, validateDefinitions } from '../definitions/validate.ts';

/** Apps with persistent volumes need a role other than `*`. */
const mesosRole = 'marathon';
const features = ['secrets', 'gpu_resources', 'external_volumes', 'task_killing', 'vips'];
const config = { ...defaultModelConfig, features: new Set(features), mesosRole };

/** A stub of an empty Marathon that has all optional features enabled. */
const permissiveMarathon: MarathonReader = {
  info: async () => ({ version: '1.11.0', marathon_config: { features, mesos_role: mesosRole } }) as never,
  apps: async () => [],
  pods: async () => [],
  group: async () => ({ id: rootPath, dependencies: [], version: '' }),
};

/**
 * Returns all apps and pods with the defaults that Marathon would fill in.
 * @throws DevclusterError usage / MARATHON_INVALID with the position of each error
 */
export async function completeDefinitions(given: readonly Definitions[]): Promise<(AppDefinition | PodDefinition)[]> {
  // The valid roles depend on the original cluster, so validate without them and put them back afterwards.
  const definitions = given.map(withoutRoles);
  await validateDefinitions(permissiveMarathon, definitions);
  const roles = new Map(given.flatMap(allApps).map(({ id, definition }) => [id, definition.role]));
  const groups = definitions.flatMap((each) => each.groups.flatMap((group) => dependenciesIn(group, rootPath)));
  return definitions.flatMap(allApps).map(({ id, definition }) => {
    const context = { base: parentOf(id), roles: { default: mesosRole, valid: [mesosRole] }, now: '' };
    const result = completeDefinition(definition, id, config, context);
    if (!result.ok) throw new Error(`${id}: ${JSON.stringify(result.problem.body)}`);
    const role = roles.get(id);
    const inherited = groups.filter((group) => id.startsWith(`${group.id}/`)).flatMap((group) => group.dependencies);
    const dependencies = [...new Set([...result.value.dependencies, ...inherited])];
    return { ...result.value, dependencies, role: typeof role === 'string' ? role : '*' };
  });
}

type Grouped = AppInput & Partial<Record<'apps' | 'pods' | 'groups', AppInput[]>>;

function withoutRoles(definitions: Definitions): Definitions {
  const strip = ({ role: _role, enforceRole: _enforced, ...rest }: Grouped): Grouped => ({
    ...(rest as Grouped),
    ...(rest.apps && { apps: rest.apps.map(strip) }),
    ...(rest.pods && { pods: rest.pods.map(strip) }),
    ...(rest.groups && { groups: rest.groups.map(strip) }),
  });
  return { ...definitions, apps: definitions.apps.map(strip), groups: definitions.groups.map(strip) };
}

/** Lists a group and all its subgroups, each with its dependencies. */
function dependenciesIn(group: Grouped, base: string): { id: string; dependencies: readonly string[] }[] {
  const id = toAbsoluteId(group.id, base);
  const dependencies = Array.isArray(group.dependencies)
    ? group.dependencies.map((each) => toAbsoluteId(String(each), id))
    : [];
  return [{ id, dependencies }, ...(group.groups ?? []).flatMap((inner) => dependenciesIn(inner, id))];
}

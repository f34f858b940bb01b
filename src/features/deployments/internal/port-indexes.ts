// Marathon gives a health check without a port the index 0 if its app is sent alone, but not always if it is sent in a
// group. It takes that difference for a change, and restarts the app.
import type { GroupInput, MarathonClient } from '../../../clients/marathon.ts';
import { isObject } from '../../../support/values/is-object.ts';
import { allApps, mapApps } from '../../definitions/definition.ts';
import type { AppShape } from '../../definitions/shape.ts';

/** Adds the default index to the health checks of a group's members, wherever Marathon has stored it. */
export async function keepStoredPortIndexes(marathon: MarathonClient, group: GroupInput): Promise<GroupInput> {
  const file = { source: '', apps: [], groups: [group] };
  if (!allApps(file).some(({ definition }) => mayLackIndex(definition))) return group;
  const storedApps = new Map((await marathon.apps()).map((app) => [app.id, app]));
  const addIndexes = (app: AppShape, id: string): AppShape => {
    const storedChecks = storedApps.get(id)?.healthChecks;
    if (!storedChecks || !mayLackIndex(app)) return app;
    const healthChecks = (app.healthChecks as unknown[]).map((check, i) =>
      namesNoPort(check) && storedChecks[i]?.portIndex === 0 ? { ...check, portIndex: 0 } : check,
    );
    return { ...app, healthChecks };
  };
  return mapApps(file, addIndexes).groups[0]!;
}

const mayLackIndex = ({ healthChecks }: AppShape) => Array.isArray(healthChecks) && healthChecks.some(namesNoPort);

function namesNoPort(check: unknown): check is object {
  return isObject(check) && check.protocol !== 'COMMAND' && (check.port ?? check.portIndex) === undefined;
}

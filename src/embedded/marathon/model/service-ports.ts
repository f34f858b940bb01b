/** Service ports. Source: core/group/impl/AssignDynamicServiceLogic.scala of Marathon. */
import type { ModelConfig } from '../../../protocols/marathon/definition/config.ts';
import { okResult, problems, type Result } from '../../../protocols/marathon/definition/problem.ts';
import type { AppDefinition } from '../../../protocols/marathon/types.ts';
import type { Interruptible } from '../../../support/async/time-slices.ts';
import { type Group, getApp, replaceSpecs, specDifferences, transitiveApps } from './group.ts';
import { isApp, type RunSpec } from './run-spec.ts';

/** The app's service ports, in the order of the port mappings or, if there are none, of the port definitions. */
export function servicePorts(app: AppDefinition): number[] {
  const mappings = app.container?.portMappings ?? [];
  return mappings.length > 0
    ? mappings.map(({ servicePort }) => servicePort)
    : (app.portDefinitions ?? []).map(({ port }) => port);
}

function withServicePorts(app: AppDefinition, ports: readonly number[]): AppDefinition {
  const { container, portDefinitions } = app;
  const mappings = container?.portMappings ?? [];
  if (container && mappings.length > 0)
    return {
      ...app,
      container: {
        ...container,
        portMappings: mappings.map((mapping, index) => ({ ...mapping, servicePort: ports[index] ?? 0 })),
      },
    };
  return {
    ...app,
    ...(portDefinitions && {
      portDefinitions: portDefinitions.map((definition, index) => ({ ...definition, port: ports[index] ?? 0 })),
    }),
  };
}

/**
 * Replaces every service port 0 in the target tree. It prefers a port that the app had before and no longer names, and
 * otherwise takes the lowest one in [localPortMin, localPortMax) that no app of either tree has.
 */
export function* assignServicePorts(from: Group, to: Group, config: ModelConfig): Interruptible<Result<Group>> {
  // Apps that haven't changed have their ports.
  const changed = specDifferences(from, to).flatMap(({ after }) => (after && isApp(after) ? [after] : []));
  const appsNeedingPorts = changed.filter((app) => servicePorts(app).includes(0));
  if (appsNeedingPorts.length === 0) return okResult(to);
  const { localPortMin, localPortMax } = config;
  const usedPorts = new Set<number>();
  for (const app of changed) for (const port of servicePorts(app)) usedPorts.add(port);
  for (const app of transitiveApps(from)) for (const port of servicePorts(app)) usedPorts.add(port);
  let next = localPortMin;
  const lowestFree = (): number | undefined => {
    while (next < localPortMax && usedPorts.has(next)) next++;
    return next < localPortMax ? next++ : undefined;
  };

  const assigned = new Map<RunSpec, RunSpec>();
  for (const app of appsNeedingPorts) {
    const requested = servicePorts(app);
    const before = getApp(from, app.id);
    const reusable = (before ? servicePorts(before) : []).filter(
      (port) => port >= localPortMin && port < localPortMax && !requested.includes(port),
    );
    const ports: number[] = [];
    for (const port of requested) {
      const chosen = port === 0 ? (reusable.shift() ?? lowestFree()) : port;
      if (chosen === undefined) return { ok: false, problem: problems.portsExhausted(localPortMin, localPortMax) };
      ports.push(chosen);
    }
    assigned.set(app, withServicePorts(app, ports));
    yield;
  }
  return okResult(replaceSpecs(to, assigned));
}

import type { ServiceNeed } from './service-needs.ts';
import { type Connection, listDroppedKeys } from './service-variables.ts';

export function describeDroppedOptions(needs: readonly ServiceNeed[], connection: Connection): string[] {
  const lines = needs.flatMap(({ workload, field, variable }) => {
    const keys = variable ? listDroppedKeys(variable, connection) : [];
    return keys.length > 0 ? `${workload.id} ${field}: ${keys.join(', ')}` : [];
  });
  const heading = `The proposed addresses of ${connection.kind.name} drop these options. If an app needs one, add KEY=VALUE to its address under \`patches\`:`;
  return formatWarning(heading, lines);
}

export function describeOpaqueValues(needs: readonly ServiceNeed[], connection: Connection): string[] {
  const { kind, host, port, user, password, database } = connection;
  const parts = [
    `${host}:${port}`,
    password && `user ${user}, password ${password}`,
    kind.isSql && `database ${database}`,
  ];
  const lines = needs
    .filter(({ isOpaque }) => isOpaque)
    .map(({ workload, field }) => `- { app: ${workload.id}, set: { ${JSON.stringify(field)}: "VALUE" } }`);
  const heading = `These values have an unknown form, so they get no patch and may still name production's server. Under \`patches\`, write each VALUE with ${parts.filter(Boolean).join(', ')}:`;
  return formatWarning(heading, lines);
}

/** @param images the server's images in Compose files */
export function describeMissingPostgis(needs: readonly ServiceNeed[], images: readonly string[]): string[] {
  if (needs[0]?.kind.name !== 'postgres') return [];
  const texts = needs.map(({ host, workload }) => `${host} ${JSON.stringify(workload.spec.env)}`);
  if (![...images, ...texts].some((text) => /postgis/i.test(text))) return [];
  return [
    "The apps seem to need PostGIS, which the catalog's postgres lacks. Define an app with the image postgis/postgis beside them, and repeat `init --from`.",
  ];
}

function formatWarning(heading: string, lines: readonly string[]): string[] {
  if (lines.length === 0) return [];
  return [[heading, ...new Set(lines)].join('\n  ')];
}

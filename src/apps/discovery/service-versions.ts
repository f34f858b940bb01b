// Chooses the version of a proposed server, and says where the entry differs from the server that the apps expect.
import type { ComposeService } from './compose.ts';
import { findKindByImage, isOfficialImage, parseImage } from './names.ts';
import type { ServiceKind } from './service-kinds.ts';

export interface VersionChoice {
  /** It is undefined if the entry's default applies. */
  version: string | undefined;
  warnings: string[];
}

/** The entries need `mariadbd`, `pg_isready`, and a cache of less than 1 GB, which older versions lack. */
const oldestVersions: Readonly<Record<string, string>> = { mariadb: '10.4', postgres: '9.3', mongodb: '3.4' };

/** Lists the images of this kind of server beside the given services. Each Compose project is read once. */
export function listServerImages(services: readonly ComposeService[], kind: ServiceKind): string[] {
  const peers = new Set<ComposeService>();
  for (const service of services) {
    if (peers.has(service)) continue;
    for (const peer of service.peers.values()) peers.add(peer);
  }
  return [...peers].flatMap(({ image }) => (image && findKindByImage(image) === kind ? image : []));
}

/** SQL differs most between versions, so those entries take the one of the Compose file. */
export function chooseVersion(kind: ServiceKind, images: readonly string[]): VersionChoice {
  const [expected] = images
    .filter(isOfficialImage)
    .map(parseImage)
    .flatMap(({ name, tag }) => (kind.name.startsWith(name) && /^\d+(\.\d+)*/.exec(tag)?.[0]) || []);
  if (expected === undefined) return { version: undefined, warnings: [] };
  const version = findStartableVersion(kind, expected);
  const subject = `Compose runs ${kind.name} ${expected}`;
  if (kind.isSql) {
    const warning = `${subject}, whose image is too old for the catalog's entry. Check that the apps work with the proposed ${version}.`;
    return { version, warnings: version === expected ? [] : [warning] };
  }
  const isOldMongo = kind.name === 'mongodb' && isOlder(expected, kind.version!);
  const warning = `${subject}, and old drivers fail against the proposed ${kind.version}. To change it, ${describeVersionOption(kind, version)}.`;
  return { version: undefined, warnings: isOldMongo ? [warning] : [] };
}

export const describeVersionOption = ({ name }: ServiceKind, version = 'TAG') =>
  `add the option under \`catalog\`: { entry: ${name}, options: { version: "${version}" } }`;

function findStartableVersion({ name }: ServiceKind, version: string): string {
  const oldest = oldestVersions[name];
  if (oldest && isOlder(version, oldest)) return oldest;
  // Early images of these series don't set up `mariadbd` from the MARIADB_ variables, so take the series' last image.
  const series = name === 'mariadb' ? /^10\.(4(?=\.(1?\d|20)$)|5(?=\.(\d|1[01])$)|6(?=\.[0-3]$))/.exec(version) : null;
  return series?.[0] ?? version;
}

/** Compares the first two numbers. A tag such as `10` stands for the newest version that starts with it. */
function isOlder(version: string, other: string): boolean {
  const [major = 0, minor = Infinity] = version.split('.').map(Number);
  const [otherMajor = 0, otherMinor = 0] = other.split('.').map(Number);
  return major < otherMajor || (major === otherMajor && minor < otherMinor);
}

// Makes a task trust the authority of the cluster's `https://` aliases. Most clients can only be given one trust store,
// so the task gets copies of its own stores with that authority added, and variables that name them.
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import {
  buildJavaTrustStore,
  formatPemBundle,
  listJavaCertificates,
  listPemCertificates,
} from '#support/secrets/trust-stores';
import type { ProcessEnvironment } from './environment.ts';

/** What tasks need to know of the cluster's `https://` aliases. */
export interface TrustedAliases {
  /** The certificate of their authority, as PEM. */
  authority: string;
  hosts: readonly string[];
}

/** Where tasks find the stores. */
export const trustFolder = '/etc/devcluster-trust';

const fileNames = { authority: 'aliases.pem', bundle: 'bundle.pem', java: 'cacerts' } as const;

/** The system's bundle in Debian and Alpine, in Red Hat, in LibreSSL, and in SUSE. */
const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
  '/etc/ssl/ca-bundle.pem',
];

/**
 * Returns the variables to add to a task's. A task that names a trust store of its own keeps it. Base images such as
 * distroless name the system's bundle, which is no choice of the app, and which ours contains.
 * @param own the variables of the task and its image
 */
export function buildTrustVariables(own: Readonly<ProcessEnvironment>): ProcessEnvironment {
  const isOwn = (name: string) => Boolean(own[name]) && !systemBundles.includes(own[name]!);
  const bundle = join(trustFolder, fileNames.bundle);
  const javaOption = `-Djavax.net.ssl.trustStore=${join(trustFolder, fileNames.java)}`;
  // These variables are only set if the task has them, since their clients otherwise follow the ones below.
  const overriding = ['CURL_CA_BUNDLE', 'AWS_CA_BUNDLE'].filter((name) => own[name] && !isOwn(name));
  return {
    ...Object.fromEntries(overriding.map((name) => [name, bundle])),
    ...(!isOwn('SSL_CERT_FILE') && { SSL_CERT_FILE: bundle }),
    ...(!isOwn('REQUESTS_CA_BUNDLE') && !isOwn('CURL_CA_BUNDLE') && { REQUESTS_CA_BUNDLE: bundle }),
    ...(!isOwn('NODE_EXTRA_CA_CERTS') && {
      NODE_EXTRA_CA_CERTS: own.NODE_EXTRA_CA_CERTS ? bundle : join(trustFolder, fileNames.authority),
    }),
    // Of two values for a property Java takes the later one, and the command line comes after this variable.
    JAVA_TOOL_OPTIONS: [javaOption, own.JAVA_TOOL_OPTIONS].filter(Boolean).join(' '),
  };
}

/** Returns the variables that keep a task's calls to these hosts away from its proxy, which would call the real ones. */
export function buildProxyExemptions(own: Readonly<ProcessEnvironment>, hosts: readonly string[]): ProcessEnvironment {
  if (!Object.entries(own).some(([name, value]) => /^(https?|all)_proxy$/i.test(name) && value)) return {};
  const entries = hosts.map((host) => host.replace(/^\*/, ''));
  const extend = (list = '') => (list === '*' ? list : [list, ...entries].filter(Boolean).join(','));
  // Clients differ in which spelling they read first, and each falls back to the other.
  return { no_proxy: extend(own.no_proxy || own.NO_PROXY), NO_PROXY: extend(own.NO_PROXY || own.no_proxy) };
}

/** Lists where Java looks for its trust store, in its order, followed by the distributions' places. */
function listJavaStores({ JAVA_HOME }: Readonly<ProcessEnvironment>): string[] {
  const folders = JAVA_HOME ? [`${JAVA_HOME}/lib/security`, `${JAVA_HOME}/jre/lib/security`] : [];
  return [
    ...folders.flatMap((folder) => [`${folder}/jssecacerts`, `${folder}/cacerts`]),
    '/etc/ssl/certs/java/cacerts',
    '/etc/pki/java/cacerts',
  ];
}

export interface TrustSources {
  /** The certificate of the aliases' authority, as PEM. */
  authority: string;
  /** The variables of the task and its image. */
  own: Readonly<ProcessEnvironment>;
  /** Reads a file as the task sees it. @returns undefined if there is none */
  readFile(path: string): Promise<Buffer | undefined>;
}

/** Writes the stores for every user to read. Clients such as `requests` bring the public authorities themselves, so those are added. */
export async function writeTrustStores(folder: string, { authority, own, readFile }: TrustSources): Promise<void> {
  const readFirst = async (paths: readonly string[]) => {
    for (const path of paths) {
      const bytes = await readFile(path);
      if (bytes?.length) return bytes;
    }
    return Buffer.alloc(0);
  };
  const [bundle, javaStore] = await Promise.all([readFirst(systemBundles), readFirst(listJavaStores(own))]);
  const common = listPemCertificates([authority, bundle.toString('latin1'), ...rootCertificates].join('\n'));
  const files = {
    [fileNames.authority]: authority,
    [fileNames.bundle]: formatPemBundle(removeCopies(common)),
    [fileNames.java]: buildJavaTrustStore(removeCopies([...common, ...listJavaCertificates(javaStore)])),
  };
  await createTrustFolder(folder);
  for (const [name, content] of Object.entries(files)) {
    await writeFile(join(folder, name), content);
    await chmod(join(folder, name), 0o644);
  }
}

export async function createTrustFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await chmod(folder, 0o755);
}

const removeCopies = (certificates: readonly Buffer[]): Buffer[] => [
  ...new Map(certificates.map((der) => [der.toString('latin1'), der])).values(),
];

/**
 * The files that commands keep in a cluster's folder for its nodes. Local processes read them there, and containers get
 * copies. Unlike settings, they stay out of the cluster's record, and changing them restarts nothing.
 */
export const nodeFiles = {
  /** `network.aliases`, which replace those in the settings of running servers. */
  aliases: 'aliases.json',
  /** The certificates of the `https://` aliases, with their servers' key. */
  aliasCertificates: 'alias-certificates.json',
  /** The load balancers' certificate authority with its keys. */
  authority: 'authority.json',
  /** The secret in the console's address for Windows. Only clusters under WSL have one. */
  consoleToken: 'console-token',
  /** The fields of apps that patches have changed, for the console. */
  patches: 'patched-fields.json',
  /** The ids and host names of the project's apps, deployed or not. */
  projectApps: 'project-apps.json',
  /** The ids of the apps that were deployed with secrets, for the docker wrapper of upstream agents. */
  appsWithSecrets: 'apps-with-secrets.json',
  /** The proxies and certificates of the shell that has last started an embedded agent, for the fetcher. */
  fetchSettings: 'fetch-settings.json',
  /** Those variables of the embedded agent's `env` that have a proxy's password. */
  proxyPasswords: 'proxy-passwords.json',
} as const;

export const nodeFilesDirInContainers = '/run/devcluster';

// Explains the names in apps' URLs, `<app>.<cluster>.localhost`, which work in a browser but not in a container.

import { hostnameOf } from '#protocols/marathon/definition/path-id';
import type { PortOwner } from '#protocols/marathon/vips';
import { describeLocalOnly } from './local-addresses.ts';

export interface BrowserName {
  name: string;
  /** The app's id as a host name, or its virtual host. */
  prefix: string;
  cluster: string;
}

/** Finds the first such name in a text. */
export function findBrowserName(text: string): BrowserName | undefined {
  const [name, prefix = '', cluster = ''] =
    /(?<![\w.-])(\w[\w.-]{0,200})\.([\w-]+)\.localhost(?![\w-]|\.\w)/.exec(text.toLowerCase()) ?? [];
  return name === undefined ? undefined : { name, prefix, cluster };
}

export function describeBrowserName({ name, cluster }: BrowserName): string {
  return `${name} is a browser's name for an app of the cluster '${cluster}', and works only on your machine`;
}

/** Says how a task reaches the app instead. @param apps the apps and pods of the task's cluster */
export function proposeTaskName({ prefix }: BrowserName, apps: readonly PortOwner[], domain: string): string {
  const app = apps.find(({ id }) => hostnameOf(id) === prefix);
  return app
    ? `To reach this cluster's ${app.id}, use the name ${prefix}.marathon.${domain} with the app's own port.${describeLocalOnly([app])}`
    : `Deploy that app to this cluster if it runs in another one, and use its DNS name, such as api.marathon.${domain} for /api.`;
}

// Says which names lead to which of a project's apps, also while those apps aren't deployed.

import { listAliases, matchesAliasHost } from '#protocols/devcluster/aliases';
import { parseAliasTarget } from '#protocols/devcluster/extra-names';
import { mangleRfc1123 } from '#protocols/dns/labels';
import { hostnameOf } from '#protocols/marathon/definition/path-id';
import { dcosDomain, listVipLabels, parseVip } from '#protocols/marathon/vips';
import { parseVirtualHosts } from '#protocols/marathon-lb/labels';
import { adaptCommands } from '#support/command-lines';
import { listStrings } from '#support/values/list-strings';
import type { WorkloadFields } from '../definitions/shape.ts';

/** An app or a pod that the project defines. */
export interface ProjectApp {
  id: string;
  /** Its VIPs, virtual hosts and aliases. The names of its tasks follow from its id. */
  hosts: readonly string[];
}

/** The cluster's `network` settings that give apps their names. */
export interface NameSettings {
  domain: string;
  aliases?: Readonly<Record<string, string>> | undefined;
}

/** @param definition as it is written, which needn't be valid */
export function toProjectApp(
  { id, definition }: { id: string; definition: WorkloadFields },
  { domain, aliases }: NameSettings,
): ProjectApp {
  const app = { id, hosts: listLabelledHosts(definition) };
  const ownAliases = listAliases(aliases).flatMap(({ host, target: text }) => {
    const target = parseAliasTarget(text, domain);
    const isOwn = 'ids' in target ? target.ids.includes(id) : findAppsByName(target.name, [app], domain).length > 0;
    return isOwn ? host : [];
  });
  return { id, hosts: [...new Set([...app.hosts, ...ownAliases])] };
}

function listLabelledHosts(definition: WorkloadFields): string[] {
  return listStrings(definition)
    .filter(({ steps }) => steps.at(-2) === 'labels')
    .flatMap(({ steps, text }) => {
      const key = String(steps.at(-1));
      const isPortLabel = steps.length > 2;
      if (isPortLabel) return listVipLabels({ [key]: text }).flatMap((value) => parseVip(value)?.host ?? []);
      return /^HAPROXY_\d+_VHOST$/.test(key) ? parseVirtualHosts(text) : [];
    });
}

/** Finds the apps that have exactly this name. Several may share a VIP or a virtual host. */
export function findAppsByName(name: string, apps: readonly ProjectApp[], domain: string): ProjectApp[] {
  const taskName = parseTaskName(name, domain);
  const hasTaskName = (id: string) => [hostnameOf(id), mangleRfc1123(hostnameOf(id))].some((own) => own === taskName);
  return apps.filter(
    ({ id, hosts }) =>
      hosts.some((host) => matchesAliasHost(host, name)) || (taskName !== undefined && hasTaskName(id)),
  );
}

/** Matches `_web.shop._tcp`, and `_http._web.shop._tcp` for a port with a name. */
const serviceRecord = /^(?:_[^.]+\.)?_([^_]+)\._(?:tcp|udp)$/;

/** Returns the part that stands for the app in a name of Mesos-DNS or DC/OS, such as `web.shop`. */
function parseTaskName(name: string, domain: string): string | undefined {
  const dcosZones = ['autoip', 'agentip', 'containerip'].map((zone) => `${zone}.dcos.${dcosDomain}`);
  const suffix = [domain, `slave.${domain}`, ...dcosZones]
    .map((zone) => `.marathon.${zone}`)
    .find((each) => name.endsWith(each));
  const prefix = suffix && name.slice(0, -suffix.length);
  return prefix && (serviceRecord.exec(prefix)?.[1] ?? prefix);
}

/** Finds the project's app that a name leads to, if no app of that name is deployed. */
export function findUndeployedApp(
  name: string,
  projectApps: readonly ProjectApp[],
  deployed: readonly { id: string }[],
  domain: string,
): string | undefined {
  const ids = findAppsByName(name, projectApps, domain).map(({ id }) => id);
  return deployed.some(({ id }) => ids.includes(id)) ? undefined : ids[0];
}

/** Says that one of the project's apps isn't deployed, and how to deploy it. */
export function adviseDeployment(id: string): string {
  return adaptCommands`The project's ${id} isn't deployed. Run \`devcluster deploy ${id}\`.`;
}

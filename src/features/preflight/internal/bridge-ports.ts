// A bridge container's own port is reachable from any node of a local cluster, but in production only from its agent. So
// such an address belongs in a patch, and a definition that has one gets a warning.

import { listLabelledPorts } from '#protocols/marathon/vips';
import { listStrings } from '#support/values/list-strings';
import type { ClusterConfig } from '../../../config/types.ts';
import { listMaskedValues } from '../../definitions/masked-values.ts';
import { selectsApp } from '../../definitions/patches.ts';
import { bridgeLimit, isBridged, isLocalApp } from '../../diagnosis/local-addresses.ts';
import type { Address } from '../find-addresses.ts';
import { describeFix, patch } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';

/** An address with an app's DNS name, and where it occurs. */
export interface Call extends Pick<Address, 'host' | 'port'> {
  caller: ParsedDefinition;
  field: string;
  /** The whole value, if the field is a variable. */
  value?: unknown;
  target: ParsedDefinition;
}

export function findBridgeCall(call: Call, config: ClusterConfig): Pick<Finding, 'problem' | 'remedy'> | undefined {
  const { host, port, target } = call;
  if (!isBridgedInProduction(target, config) || isSetLocally(call, config)) return undefined;
  // Production's Mesos-DNS may resolve the name to the agent, where a fixed host port works.
  const hostPorts = listLabelledPorts(target.spec).flatMap(({ hostPort }) => hostPort || []);
  if (port === undefined ? hostPorts.length > 0 : hostPorts.includes(port)) return undefined;
  return {
    problem: `${formatAddress(host, port)} is the container of ${target.id} itself, which fails in production, where ${bridgeLimit}`,
    remedy: adviseBridgeAddress(call, [port], config),
  };
}

/** Whether the app's own definition puts it into a bridge. A patch may have replaced production's overlay network. */
export function isBridgedInProduction(target: ParsedDefinition, config: ClusterConfig): boolean {
  const isNetwork = (path: string) =>
    /^(networks|ipAddress|container\.docker\.network)\b|^container(\.docker)?$/.test(path);
  return isBridged(target.spec) && !isLocalApp(target.id) && !listPatchedFields(target, config).some(isNetwork);
}

/** Advises an address for the definition, and a patch with one of the container's own ports for this cluster. */
export function adviseBridgeAddress(call: Call, ports: readonly Address['port'][], config: ClusterConfig): string {
  const { host, caller, field, target } = call;
  const addresses = ports.map((port) => formatAddress(host, port));
  if (isSetLocally(call, config)) return `Where you set ${field} for this cluster, use ${addresses.join(' or ')}.`;
  const { hostPort } = listLabelledPorts(target.spec).find(({ taskPort }) => ports.includes(taskPort)) ?? {};
  if (hostPort)
    return `Use its host port, at ${host.replace(/\.marathon\.(?!.*\.marathon\.)/, '.marathon.slave.')}:${hostPort}.`;
  return `Give the definition the address at which production reaches ${target.id}, such as a load balancer's or a VIP. ${describePatch(caller.id, call, addresses)}`;
}

function describePatch(app: string, { host, field, value }: Call, addresses: readonly string[]): string {
  // A value with more than an address may contain a secret, and isn't repeated.
  const [, scheme = '', name, slash = ''] =
    /^([a-z][\w+.:-]*:\/\/)?([\w.-]+)(?::\d+)?(\/?)$/i.exec(String(value)) ?? [];
  // In a variable such as DB_HOST, the port comes from another variable.
  const isWhole = name === host && addresses.length === 1 && (value !== host || addresses[0] === host);
  if (!isWhole)
    return `For this cluster, let \`patches\` in devcluster.yml point ${field} of ${app} at ${addresses.join(' or ')}.`;
  return `This cluster can use the container's own port: ${describeFix(patch({ set: { [field]: scheme + addresses[0] + slash } }), app)}`;
}

/** Whether the address comes from a patch, from `variables` or from the shell, and so never reaches production. */
function isSetLocally({ host, caller, field }: Call, config: ClusterConfig): boolean {
  // Patches name a pod's `environment` as `env` too, and select its containers in several ways.
  const normalize = (path: string) => path.replace(/^environment\b/, 'env').replace(/\[[^\]]*\]/g, '');
  const isWithin = (inner: string, outer: string) => `${normalize(inner)}.`.startsWith(`${normalize(outer)}.`);
  if (listPatchedFields(caller, config).some((path) => isWithin(field, path) || isWithin(path, field))) return true;
  const values = [
    ...listStrings(config.variables ?? {}).map(({ text }) => text),
    ...listMaskedValues(caller.rawDefinition),
  ];
  return values.some((text) => text.toLowerCase().includes(host));
}

/** An app that only Marathon has reported doesn't tell its patched fields, so the cluster's patches stand in. */
function listPatchedFields(
  { id, patchedFields }: ParsedDefinition,
  { patches = [] }: ClusterConfig,
): readonly string[] {
  return (
    patchedFields ??
    patches
      .filter((each) => selectsApp(each, id, undefined))
      .flatMap(({ set = {}, remove = [] }) => [...Object.keys(set), ...remove])
  );
}

const formatAddress = (host: string, port: Address['port']) => (port === undefined ? host : `${host}:${port}`);

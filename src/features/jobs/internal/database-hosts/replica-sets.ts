// Keeps the name of the replica set in MongoDB's `name/host[:port][,host…]` from being read as a host.
import { classifyName, type Setting } from './names.ts';

const beforeHostWithPort = /^[\w-]+\/(?=[\w.-]+:\d+(,|$))/;
/** Without a port, other databases write `host/name` in the same way. */
const beforeHost = /^[\w-]+\/(?=localhost$|[\w-]+[.,])/;

export function removeReplicaSet(setting: Setting, isMongo: boolean): Setting {
  const { name, value } = setting;
  if (!value.includes('/') || value.includes('@') || classifyName(name) !== 'host') return setting;
  const prefix = beforeHostWithPort.exec(value) ?? (isMongo ? beforeHost.exec(value) : null);
  return prefix ? { ...setting, value: value.slice(prefix[0].length) } : setting;
}

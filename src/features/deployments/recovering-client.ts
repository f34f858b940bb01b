import type { ChangeOptions, MarathonClient } from '../../clients/marathon.ts';
import { type ChangeRequest, toDeploymentResult } from './change.ts';
import { submitOnce } from './submit-once.ts';

/** Wraps a client so that its changes of apps, pods and groups survive a lost response; see `submitOnce`. */
export function withChangeRecovery(client: MarathonClient, signal?: AbortSignal): MarathonClient {
  // The request is sent after a read, by when the caller may have reused its objects.
  const submit = async (change: ChangeRequest, options: ChangeOptions = {}) =>
    toDeploymentResult(await submitOnce(client, JSON.parse(JSON.stringify(change)), { ...options }, { signal }));
  return {
    ...client,
    putApp: (app, options) => submit({ kind: 'putApp', app }, options),
    putApps: (apps, options) => submit({ kind: 'putApps', apps }, options),
    putPod: (pod, options) => submit({ kind: 'putPod', pod }, options),
    putGroup: (group, options) => submit({ kind: 'putGroup', group }, options),
    patchApp: (id, fields, options) => submit({ kind: 'patchApp', id, fields }, options),
    restoreVersion: (id, version, options) => submit({ kind: 'restoreVersion', id, version }, options),
    restartApp: (id, options) => submit({ kind: 'restartApp', id }, options),
    removeApp: (id, options) => submit({ kind: 'removeApp', id }, options),
    removePod: (id, options) => submit({ kind: 'removePod', id }, options),
    removeGroup: (id, options) => submit({ kind: 'removeGroup', id }, options),
  };
}

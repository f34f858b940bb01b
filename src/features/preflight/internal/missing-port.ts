/** Finds an address that joins an app's name with a port that the app doesn't have. */

import { listLabelledPorts } from '#protocols/marathon/vips';
import { listServicePorts } from '#protocols/marathon-lb/services';
import { capitalize } from '#support/text/capitalize';
import type { ClusterConfig } from '../../../config/types.ts';
import { imagesOf } from '../../definitions/shape.ts';
import { findKindByName } from '../../diagnosis/service-kinds.ts';
import type { Finding } from '../types.ts';
import { appOf, podContainersOf } from '../workloads.ts';
import { adviseBridgeAddress, type Call, isBridgedInProduction } from './bridge-ports.ts';

/** A program may listen on a port that its definition doesn't declare, so any sign of that port counts for it. */
export function findMissingPort(call: Call, config: ClusterConfig): Pick<Finding, 'problem' | 'remedy'> | undefined {
  const { host, port, target } = call;
  const app = appOf(target);
  const fixedPorts = listLabelledPorts(target.spec).flatMap(({ taskPort }) => taskPort || []);
  const settings = JSON.stringify([app?.cmd, app?.args, app?.healthChecks, target.spec.env, podContainersOf(target)]);
  if (port === undefined || fixedPorts.includes(port) || new RegExp(`\\b${port}\\b`).test(settings)) return undefined;
  const images = imagesOf({ ...target.spec });
  if (images.some((image) => findKindByName(image.replace(/^.*\/|[:@].*$/g, ''))?.port === port)) return undefined;
  const isServicePort = app !== undefined && listServicePorts(app).includes(port);
  const usesAssignedPort = /\$\{?PORT|"portIndex"/.test(settings);
  // In its node's network, a program that isn't told its port may have any port built in.
  if (fixedPorts.length === 0 && !usesAssignedPort && (!isServicePort || images.length > 0)) return undefined;
  const problem = isServicePort
    ? `${host} leads to the task itself, but ${port} is the service port of ${target.id}, on which only a load balancer listens`
    : `${host} leads to ${target.id}, which declares no port ${port}`;
  const viaBalancer = `give ${target.id} the label HAPROXY_GROUP, and use marathon-lb.marathon.${config.network.domain}:${isServicePort ? port : 'SERVICE_PORT'}`;
  if (fixedPorts.length > 0 && isBridgedInProduction(target, config))
    return {
      problem,
      remedy: isServicePort ? `${capitalize(viaBalancer)}.` : adviseBridgeAddress(call, fixedPorts, config),
    };
  const remedy =
    fixedPorts.length > 0
      ? `Use ${fixedPorts.map((each) => `${host}:${each}`).join(' or ')}${isServicePort ? `. Or ${viaBalancer}` : ''}.`
      : `Each task of ${target.id} gets another port, so ${viaBalancer}.`;
  return { problem, remedy };
}

// What Marathon 1.11 requires of its flags and of Mesos, and the embedded Marathon doesn't.
import * as framework from '../../../../src/embedded/marathon/core/framework.ts';
import * as queue from '../../../../src/embedded/marathon/core/launch-queue.ts';
import type * as interceptions from '../../../../src/embedded/marathon/http/interceptions.ts';
import * as offers from '../../../../src/embedded/marathon/model/offer-match.ts';
import type { MarathonOptions } from '../../../../src/embedded/marathon/options.ts';
import * as drivers from '../../../../src/protocols/mesos/scheduler/driver.ts';
import type { SchedulerCall } from '../../../../src/protocols/mesos/types.ts';

/** The principal is a part of the framework's info, so a master refuses Marathon after it has changed. */
export const describeFramework: typeof framework.describeFramework = (marathon) => {
  const description = framework.describeFramework(marathon);
  const { principal } = marathon.options;
  if (principal === undefined) return description;
  return { ...description, framework_info: { ...description.framework_info, principal } };
};

/** Without a principal, Marathon fails to build the reservation for an offer that matches. */
export const matchOffer: typeof offers.matchOffer = (offer, app, context) => {
  const match = offers.matchOffer(offer, app, context);
  const { principal } = context.config as MarathonOptions;
  if (match.kind === 'mismatch' || context.pool?.kind !== 'reservable' || principal !== undefined) return match;
  process.stderr.write(
    'No principal set. Set --mesos_authentication_principal to enable using local volumes in Marathon.\n',
  );
  return { kind: 'mismatch', reasons: [] };
};

/** An offer for which the reservation has failed is missing from the statistics of /v2/queue. */
export const recordOfferMismatch: typeof queue.recordOfferMismatch = (marathon, appId, offer, reasons) => {
  if (reasons.length > 0) queue.recordOfferMismatch(marathon, appId, offer, reasons);
};

/**
 * Marathon subscribes with its --mesos_role alone, and adds the roles of its apps by UPDATE_FRAMEWORK. It never learns
 * that a master before 1.9 has dropped that call, so it doesn't subscribe again.
 */
export const createSchedulerDriver: typeof drivers.createSchedulerDriver = (options) => {
  let defaultRole: string | undefined;
  let canUpdate = true;
  const isDefaultRole = (role: string) => role === defaultRole;

  async function send(call: SchedulerCall): Promise<drivers.CallOutcome> {
    if (canUpdate) return driver.send(call);
    if (call.type === 'UPDATE_FRAMEWORK') return 'taken';
    if (call.type !== 'REVIVE' && call.type !== 'SUPPRESS') return driver.send(call);
    const roles = (call.revive ?? call.suppress)?.roles?.filter(isDefaultRole) ?? [];
    return roles.length === 0 ? 'taken' : driver.send({ ...call, [call.type.toLowerCase()]: { roles } });
  }

  const driver = drivers.createSchedulerDriver({
    ...options,
    framework() {
      const { framework_info: info, suppressed_roles: suppressed } = options.framework();
      defaultRole = info.roles?.[0];
      return {
        framework_info: { ...info, roles: info.roles?.filter(isDefaultRole) ?? [] },
        suppressed_roles: suppressed.filter(isDefaultRole),
      };
    },
    onEvent(event) {
      if (event.type !== 'SUBSCRIBED') return options.onEvent(event);
      canUpdate = !/^1\.[0-8]\./.test(event.subscribed.master_info?.version ?? '');
      options.onEvent(event);
      if (canUpdate) void send({ type: 'UPDATE_FRAMEWORK', update_framework: options.framework() });
    },
  });
  return {
    get master() {
      return driver.master;
    },
    send,
    close: driver.close,
  };
};

/** Marathon responds to CONNECT with 500 too. */
export const createInterceptionListener: typeof interceptions.createInterceptionListener = () => (_request, socket) => {
  socket.on('error', () => {});
  socket.end('HTTP/1.1 500 Internal Server Error\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
};

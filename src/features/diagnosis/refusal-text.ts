// Says which connection an isolated cluster has refused, and what to do about it.

import { defaultHttpsPort } from '#protocols/devcluster/aliases';
import { type RefusedConnection, type SuspectTask, unresolvedPort } from '#protocols/devcluster/refused-connections';
import { adaptCommands } from '#support/command-lines';
import { quote } from './observation.ts';

/** Matches a DNS name, but neither an IP address nor a name with a masked secret. */
const hostName = /^([\w-]+\.)*[a-z][\w-]*$/;
const maxAliasLines = 3;

/** Formats the hint that these refusals share. It has the lines to add for calls to port 443, and for look-ups, whose port is unknown. */
export function formatRefusalHint(refusals: readonly Pick<RefusedConnection, 'host' | 'port' | 'protocol'>[]): string {
  const lines = refusals
    .filter(
      ({ host, port, protocol }) =>
        ((port === defaultHttpsPort && protocol === 'tcp') || port === unresolvedPort) && hostName.test(host),
    )
    .map(({ host }) => `\`https://${host}: /APP\``);
  const shownLines = [...new Set(lines)].slice(0, maxAliasLines).join(' and ');
  const example = shownLines ? `, as in ${shownLines} for HTTPS` : '';
  return `Add an alias to a local stand-in in \`network.aliases\`${example}, or list the host in \`network.allowed\`. Then run \`up\`. Never list production's data, or a proxy, since apps reach everything behind it.`;
}

/** The refused connections of one owner to one host and port. Secrets in `host` are masked. */
export interface Refusal extends RefusedConnection {
  /** The id of the app or pod if the facts single it out, `job` for a job without one, and otherwise the `source`. */
  owner: string;
  /** False if the owner is the `source`. */
  isOwnerKnown: boolean;
  /** Those of the `tasks` that the facts don't clear, the latest first. */
  suspects: SuspectTask[];
}

/** Formats the text that follows the owner and a colon. */
export function describeRefusal(refusal: Refusal): string {
  const { suspects, owner, isOwnerKnown } = refusal;
  if (!isOwnerKnown) return `a ${nameAttempt(refusal)} ${describeDestination(refusal)}`;
  const isOfPrepare = owner !== 'job' && suspects.every(({ isJob }) => isJob);
  return `${isOfPrepare ? "its job's" : 'its'} ${nameAttempt(refusal)} ${describeDestination(refusal)}`;
}

/** Formats a sentence for the diagnosis of a task, which may only have shared the network of the refusal. */
export function describeRefusalFor(refusal: Refusal, isOwn: (task: SuspectTask) => boolean): string {
  const subject =
    refusal.isOwnerKnown && refusal.suspects.some(isOwn)
      ? `Its ${nameAttempt(refusal)}`
      : `While it ran, a ${nameAttempt(refusal)} from ${refusal.source}`;
  return `${subject} ${describeDestination(refusal)}.`;
}

const nameAttempt = ({ port }: Refusal): string => (port === unresolvedPort ? 'look-up' : 'connection');

function describeDestination({ host, port, protocol, isAddressOutdated, owner }: Refusal): string {
  if (port === unresolvedPort) return `of ${quote(host)} failed, and \`network.allowed\` doesn't list it`;
  const overUdp = protocol === 'udp' ? ' over UDP' : '';
  const advice = owner.startsWith('/') ? adaptCommands`run \`devcluster restart ${owner}\`` : 'restart the app';
  const cause = isAddressOutdated
    ? `it went to an address from an earlier look-up; ${advice}`
    : "`network.allowed` doesn't list it";
  return `to ${quote(`${host}:${port}`)}${overUdp} was refused, since ${cause}`;
}

/** Periodic work: timeouts of clients and, on the leader, the expiry of sessions, of empty containers and of TTL nodes. */
import { formatSessionId } from '../../../protocols/zookeeper/constants.ts';
import { propose, touch as touchAtLeader } from '../replica/commands.ts';
import type { Session } from '../state/machine.ts';
import { destroy, lastHeard } from './flow.ts';
import { type ClientPort, type Connection, now } from './state.ts';

/** How long a new connection may take for its first frame, in milliseconds. */
const handshakeMs = 10_000;
/**
 * How long a client that comes during an election may wait, in milliseconds, before it is disconnected and tries
 * another server.
 */
const electionPatienceMs = 250;

export function onPulse(port: ClientPort, lateMs: number): void {
  const { replica } = port;
  const leads = replica.raft.role === 'leader';
  // While this server was suspended it couldn't receive anything, so all its clients count as active.
  if (lateMs > 0) report(port, Number.NEGATIVE_INFINITY);
  else if (leads) report(port, port.lastReport);
  endSilent(port);
  if (!leads || !replica.serving) return;
  expireSessions(port);
  awaitNextExpiry(port);
  removeContainersAndTtlNodes(port);
}

/**
 * Reports to the leader (or records, on the leader) which sessions were active since `since`. The window is widened by
 * the machine's recent lag: a client with an open connection may only be waiting for the CPU, whereas a dead client has
 * no connection.
 */
export function report(port: ClientPort, since: number): void {
  const { replica, connections, clock, config } = port;
  const patience = clock.patience();
  port.lastReport = now(port);
  const heard: bigint[] = [];
  for (const connection of connections)
    if (connection.phase === 'established' && lastHeard(connection) >= since - patience)
      heard.push(connection.sessionId);
  if (heard.length === 0) return;
  if (replica.raft.role === 'leader') noteHeard(port, heard, config.id);
  else touchAtLeader(replica, heard);
}

/** On the leader: extends the sessions that `server` has reported as active. */
export function noteHeard(port: ClientPort, sessions: readonly bigint[], server: number): void {
  for (const id of sessions) {
    const session = sessionOf(port, id);
    if (session) port.times.touch(id, session.timeoutMs, now(port), server);
  }
}

function sessionOf({ replica }: ClientPort, id: bigint): Session | undefined {
  return replica.machine.state.sessions.get(id);
}

function endSilent({ connections, clock, replica }: ClientPort): void {
  const patience = clock.patience();
  for (const connection of connections)
    if (replica.hostClock.now() - lastHeard(connection) > idleLimitMs(connection) + patience) destroy(connection);
}

function idleLimitMs({ phase, timeoutMs }: Connection): number {
  if (phase === 'established') return timeoutMs * 1.5;
  return phase === 'waiting' ? electionPatienceMs : handshakeMs;
}

function expireSessions(port: ClientPort): void {
  const { replica, times, clock, log } = port;
  if (replica.raft.role !== 'leader' || !replica.serving) return;
  const patience = clock.patience();
  const patienceWith = (server?: number) => (server !== undefined && replica.links.connected(server) ? patience : 0);
  for (const id of times.takeExpired(now(port), patienceWith)) {
    const session = sessionOf(port, id);
    if (!session) continue;
    log.info('session expired', { session: formatSessionId(id) });
    propose(replica, { kind: 'expireSession', sessionId: id, attachments: session.attachments });
  }
}

/**
 * Sets a timer for a session that expires before the next pulse. Clients ping in step with the pulse, so sessions tend
 * to expire just after one, and the next pulse would be half a tick late.
 */
function awaitNextExpiry(port: ClientPort): void {
  const { times, config, clock } = port;
  const next = Math.min(...times.deadlines.values()) - now(port);
  if (next <= 0 || next >= config.tickTime / 2) return;
  port.cancelExpiry();
  port.cancelExpiry = clock.after(next, () => expireSessions(port));
}

function removeContainersAndTtlNodes(port: ClientPort): void {
  const { replica, config, clock } = port;
  if (now(port) < port.nextContainerCheck) return;
  port.nextContainerCheck = now(port) + config.containerCheckInterval;
  for (const path of replica.machine.expiredNodes(clock.now())) propose(replica, { kind: 'removeNode', path });
}

// Decides whose connection a listener has accepted. Every listener that checks its clients' users decides by this.
// It takes the socket with both ends of the connection, since Linux gives one source port to several destinations.
import type { SocketOwner } from './socket-table.ts';

/**
 * What the client's socket says about a connection. `gone`: the socket isn't live. `untraced`: no local socket was
 * found. `other-user`: the socket belongs neither to the owner nor to root.
 */
export type ClientVerdict = 'admitted' | 'gone' | 'untraced' | 'other-user';

/**
 * The states of a client whose connection the server has accepted and not closed. A client that has half-closed is in
 * one of the last two. Source: tcp_states.h of Linux.
 */
const liveStates: readonly number[] = Object.values({ established: 1, finWait1: 4, finWait2: 5 });

/**
 * Classifies a connection by the socket that has both of its ends. Only a live socket counts: one in another state
 * belongs to an earlier or later connection, and the owner of a closed one is no longer known.
 * @param owner.uid the user who may connect
 * @param owner.fromWindows whether connections without a local socket are the owner's, because they come from Windows
 */
export function classifyClientSocket(
  socket: SocketOwner | undefined,
  owner: { uid: number; fromWindows?: boolean },
): ClientVerdict {
  if (!socket) return owner.fromWindows ? 'admitted' : 'untraced';
  if (socket.inode === 0 || !liveStates.includes(socket.state)) return 'gone';
  return socket.uid === owner.uid || socket.uid === 0 ? 'admitted' : 'other-user';
}

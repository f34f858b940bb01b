// Docker's MASQUERADE rules let any user's connection arrive from the cluster's gateway, with ends that a live socket
// of the owner may have too. So the forwarder judges the original ends from the kernel's connection tracking. That is
// sound because the kernel delivers the replies by the same entry: the socket that is judged gets the response.
import { netlinkSubroutines } from '#support/net/netlink-subroutines';

/**
 * This Perl script finds the client's socket of a TCP connection over IPv4. Each input line has the client's address and
 * port, and then the server's. The response is one of these lines:
 *
 *   found STATE UID INODE
 *   missing ADDRESS PORT ADDRESS PORT   the kernel has found no socket with these ends
 *   displaced                           a socket with these ends has another connection, which NAT has changed
 *
 * With the argument `nat`, the script first asks the kernel's connection tracking which ends the connection had before
 * NAT. That needs CAP_NET_ADMIN. If the kernel refuses at the start, the script prints `untracked`, and goes on without.
 * Sources: sock_diag(7), and inet_diag.h of Linux.
 */
export const netlinkScript = String.raw`${netlinkSubroutines}
  my ($NETLINK_SOCK_DIAG, $SOCK_DIAG_BY_FAMILY, $TCP_LISTEN, $ANY) = (4, 20, 10, 0xffffffff);
  socket my $sockDiag, $AF_NETLINK, $SOCK_DGRAM, $NETLINK_SOCK_DIAG;

  sub findSocket {
    my ($from, $fromPort, $to, $toPort) = @_;
    my $id = pack 'a2a2a16a16L3', $fromPort, $toPort, $from, $to, 0, $ANY, $ANY;
    my ($error, $body) = queryKernel($sockDiag, $SOCK_DIAG_BY_FAMILY, pack('CCx2L', $AF_INET, $IPPROTO_TCP, $ANY) . $id);
    my ($state, $uid, $inode) = $error ? () : unpack 'xC x62L2', $body;
    return "found $state $uid $inode" if !$error && $state != $TCP_LISTEN;
    return 'missing ' . formatEnds(@_);
  }

  sub findSocketBehindNat {
    my ($from, $fromPort, $to, $toPort) = @_;
    # Only the server's replies still have the ends that the server sees.
    my ($error, @ends) = queryOriginalEnds($to, $toPort, $from, $fromPort);
    # After a pause, the kernel may have resumed tracking in the direction of the server's packet.
    @ends = @_ if "@ends" eq "$to $toPort $from $fromPort";
    return findSocket(@ends) unless $error;
    my ($socketError) = queryOriginalEnds(@_);
    return $error == $ENOENT && $socketError == $ENOENT ? findSocket(@_) : 'displaced';
  }

  $| = 1;
  my $undoesNat = $ARGV[0] eq 'nat';
  if ($undoesNat && !canTrackConnections()) {
    $undoesNat = 0;
    print "untracked\n";
  }
  while (my $line = <STDIN>) {
    my @ends = packEnds($line);
    print(($undoesNat ? findSocketBehindNat(@ends) : findSocket(@ends)) . "\n");
  }`;

/**
 * This Perl script finds the client's socket of a TCP connection over IPv4. Node.js doesn't support netlink, but Perl
 * does, without any modules. Each input line has the client's address and port, and then the server's. The response is
 * one of these lines:
 *
 *   found STATE UID INODE
 *   missing ADDRESS PORT ADDRESS PORT   the kernel has found no socket with these ends
 *   displaced                           a socket with these ends has another connection, which NAT has changed
 *
 * With the argument `nat`, the script first asks the kernel's connection tracking which ends the connection had before
 * NAT. That needs CAP_NET_ADMIN. If the kernel refuses at the start, the script prints `untracked`, and goes on without.
 * Sources: netlink(7), sock_diag(7), and inet_diag.h, nfnetlink.h and nfnetlink_conntrack.h of Linux.
 */
export const netlinkScript = String.raw`
  my ($AF_INET, $AF_NETLINK, $SOCK_DGRAM, $IPPROTO_TCP, $TCP_LISTEN, $ENOENT) = (2, 16, 2, 6, 10, 2);
  my ($NETLINK_SOCK_DIAG, $NETLINK_NETFILTER, $NLM_F_REQUEST, $NLMSG_ERROR, $NESTED) = (4, 12, 1, 2, 0x8000);
  my ($SOCK_DIAG_BY_FAMILY, $CT_GET, $TUPLE_ORIG, $TUPLE_IP, $TUPLE_PROTO) = (20, 0x101, 1, 1, 2);
  my ($IP_SRC, $IP_DST, $PROTO_NUM, $SRC_PORT, $DST_PORT, $ANY) = (1, 2, 1, 2, 3, 0xffffffff);
  socket my $sockDiag, $AF_NETLINK, $SOCK_DGRAM, $NETLINK_SOCK_DIAG;
  socket my $netfilter, $AF_NETLINK, $SOCK_DGRAM, $NETLINK_NETFILTER;

  # Returns the number of the error or 0, and the body of the response.
  sub queryKernel {
    my ($netlink, $type, $body) = @_;
    send $netlink, pack('LSSLL', 16 + length $body, $type, $NLM_F_REQUEST, 1, 0) . $body, 0 or return $! + 0;
    defined recv $netlink, my $response, 8192, 0 or exit 1;
    my ($responseType, $error) = unpack 'x4S x10l', $response;
    return $responseType == $NLMSG_ERROR ? -$error : (0, substr $response, 16);
  }

  sub packAttribute {
    my ($type, $value) = @_;
    return pack 'SSa*x!4', 4 + length $value, $type, $value;
  }

  sub parseAttributes {
    my ($bytes) = @_;
    my %valuesByType;
    while (length $bytes) {
      my ($length, $type) = unpack 'SS', $bytes;
      $valuesByType{$type & ~$NESTED} = substr $bytes, 4, $length - 4;
      substr $bytes, 0, ($length + 3) & ~3, '';
    }
    return \%valuesByType;
  }

  # The kernel finds a connection by the ends of either direction. Returns the error, and the ends that its client has.
  sub queryOriginalEnds {
    my ($from, $fromPort, $to, $toPort) = @_;
    my $ip = packAttribute($IP_SRC, $from) . packAttribute($IP_DST, $to);
    my $proto = packAttribute($PROTO_NUM, chr $IPPROTO_TCP)
      . packAttribute($SRC_PORT, $fromPort) . packAttribute($DST_PORT, $toPort);
    my $tuple = packAttribute($TUPLE_IP | $NESTED, $ip) . packAttribute($TUPLE_PROTO | $NESTED, $proto);
    my $request = pack('Cx3', $AF_INET) . packAttribute($TUPLE_ORIG | $NESTED, $tuple);
    my ($error, $body) = queryKernel($netfilter, $CT_GET, $request);
    return $error if $error;
    my $original = parseAttributes(parseAttributes(substr $body, 4)->{$TUPLE_ORIG});
    my ($addresses, $ports) = map { parseAttributes($original->{$_}) } $TUPLE_IP, $TUPLE_PROTO;
    return 0, $addresses->{$IP_SRC}, $ports->{$SRC_PORT}, $addresses->{$IP_DST}, $ports->{$DST_PORT};
  }

  sub findSocket {
    my ($from, $fromPort, $to, $toPort) = @_;
    my $id = pack 'a2a2a16a16L3', $fromPort, $toPort, $from, $to, 0, $ANY, $ANY;
    my ($error, $body) = queryKernel($sockDiag, $SOCK_DIAG_BY_FAMILY, pack('CCx2L', $AF_INET, $IPPROTO_TCP, $ANY) . $id);
    my ($state, $uid, $inode) = $error ? () : unpack 'xC x62L2', $body;
    return "found $state $uid $inode" if !$error && $state != $TCP_LISTEN;
    return sprintf 'missing %vd %d %vd %d', $from, unpack('n', $fromPort), $to, unpack('n', $toPort);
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

  sub packEnds {
    return unpack '(a4a2)2', pack '(C4n)2', split /[. ]/, shift;
  }

  $| = 1;
  my $undoesNat = $ARGV[0] eq 'nat';
  if ($undoesNat && (queryOriginalEnds(packEnds('0.0.0.0 0 0.0.0.0 0')))[0] != $ENOENT) {
    $undoesNat = 0;
    print "untracked\n";
  }
  while (my $line = <STDIN>) {
    my @ends = packEnds($line);
    print(($undoesNat ? findSocketBehindNat(@ends) : findSocket(@ends)) . "\n");
  }`;

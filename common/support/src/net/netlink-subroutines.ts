/**
 * These Perl subroutines query the kernel about TCP connections over IPv4. Node.js doesn't support netlink, but Perl does,
 * without any modules. Reading the connection tracking needs CAP_NET_ADMIN.
 * Sources: netlink(7), and nfnetlink.h and nfnetlink_conntrack.h of Linux.
 */
export const netlinkSubroutines = String.raw`
  my ($AF_INET, $AF_NETLINK, $SOCK_DGRAM, $IPPROTO_TCP, $ENOENT) = (2, 16, 2, 6, 2);
  my ($NETLINK_NETFILTER, $NLM_F_REQUEST, $NLMSG_ERROR, $NESTED) = (12, 1, 2, 0x8000);
  my ($CT_GET, $TUPLE_ORIG, $TUPLE_IP, $TUPLE_PROTO) = (0x101, 1, 1, 2);
  my ($IP_SRC, $IP_DST, $PROTO_NUM, $SRC_PORT, $DST_PORT) = (1, 2, 1, 2, 3);
  my $netfilterError = socket(my $netfilter, $AF_NETLINK, $SOCK_DGRAM, $NETLINK_NETFILTER) ? 0 : $! + 0;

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

  sub packEnds {
    return unpack '(a4a2)2', pack '(C4n)2', split /[. ]/, shift;
  }

  sub formatEnds {
    my ($from, $fromPort, $to, $toPort) = @_;
    return sprintf '%vd %d %vd %d', $from, unpack('n', $fromPort), $to, unpack('n', $toPort);
  }

  sub canTrackConnections {
    return (queryOriginalEnds(packEnds('0.0.0.0 0 0.0.0.0 0')))[0] == $ENOENT;
  }
`;

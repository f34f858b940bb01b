/**
 * Connects the router to the kernel of its network namespace. Node.js doesn't support netlink, so two Perl scripts do:
 * one sends requests, and one reads the log of refused packets. Both need CAP_NET_ADMIN.
 * Source of the log's messages: nfnetlink_log.h of Linux.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Scope } from '#support/async/scope';
import { encodeNetlinkMessage, encodeNumber } from '#support/net/netlink-message';
import { netlinkSubroutines } from '#support/net/netlink-subroutines';
import { refusalLogGroup } from './rules.ts';

/** The first packet of a TCP connection, or a UDP datagram. */
interface RefusedPacket {
  client: string;
  address: string;
  port: number;
  protocol: 'tcp' | 'udp';
}

export interface Kernel {
  /** Sends one request. @throws an error with the kernel's reason if it refuses */
  send(subsystem: 'netfilter' | 'route', message: Buffer): Promise<void>;
  /** Resolves once refused packets are being reported. @throws like `send` */
  watchRefusals(onRefused: (packet: RefusedPacket) => void): Promise<void>;
}

/** The kernel handles a request during the call, and only responds if it fails. The subroutine prints `ok` or the reason. */
const sendSubroutine = String.raw`${netlinkSubroutines}
  $| = 1;
  sub sendRequest {
    my ($netlink, $hex) = @_;
    my ($MSG_DONTWAIT, $error) = (0x40, $netfilterError);
    send $netlink, pack('H*', $hex), 0 or $error ||= $! + 0;
    while (defined recv $netlink, my $response, 8192, $MSG_DONTWAIT) {
      my ($type, $number) = unpack 'x4S x10l', $response;
      $error ||= -$number if $type == $NLMSG_ERROR;
    }
    $! = $error;
    print $error ? "$!\n" : "ok\n";
  }`;

const requestScript = `${sendSubroutine}
  socket my $route, $AF_NETLINK, $SOCK_DGRAM, 0;
  while (my $line = <STDIN>) {
    my ($subsystem, $hex) = split ' ', $line;
    sendRequest($subsystem eq 'route' ? $route : $netfilter, $hex);
  }`;

/** After its subscription, the script prints each flow once a second, so that a flood of packets costs the router little. */
const logScript = String.raw`${sendSubroutine}
  my ($PAYLOAD, $IPPROTO_UDP, $SYN, $ACK, $ENOBUFS) = (9, 17, 0x02, 0x10, 105);
  my ($second, %printed) = (0);
  sendRequest($netfilter, $ARGV[0]);
  for (;;) {
    defined recv $netfilter, my $messages, 65536, 0 or $! == $ENOBUFS or exit 1;
    ($second, %printed) = (time) if time != $second;
    while (my $length = unpack 'L', $messages) {
      my $message = substr $messages, 0, ($length + 3) & ~3, '';
      my $packet = parseAttributes(substr $message, 20)->{$PAYLOAD} or next;
      my ($version, $protocol, $from, $to) = unpack 'Cx8Cx2a4a4', $packet;
      my ($port, $flags) = unpack 'x2n x9C', substr($packet, ($version & 15) * 4) . "\0" x 14;
      # Other TCP packets are the remains of connections from before the router's start.
      next unless $protocol == $IPPROTO_UDP or $protocol == $IPPROTO_TCP and ($flags & ($SYN | $ACK)) == $SYN;
      my $line = sprintf "%vd %vd %d %s\n", $from, $to, $port, $protocol == $IPPROTO_UDP ? 'udp' : 'tcp';
      print $line unless $printed{$line}++;
    }
  }`;

/** @param onEnd is called if a script ends, after which the router can't do its work */
export function connectToKernel(scope: Scope, onEnd: () => void): Kernel {
  const startScript = (script: string, args: readonly string[], onFurtherLine: (line: string) => void = () => {}) => {
    const child = spawn('perl', ['-e', script, ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
    scope.defer(() => child.kill());
    child.once('error', onEnd).once('close', onEnd);
    child.stdin.on('error', () => {});
    const readers: ((line: string) => void)[] = [];
    createInterface({ input: child.stdout }).on('line', (line) => (readers.shift() ?? onFurtherLine)(line));
    const readResult = async () => {
      const result = await new Promise<string>((resolve) => readers.push(resolve));
      if (result !== 'ok') throw new Error(result);
    };
    return { stdin: child.stdin, readResult };
  };
  const requests = startScript(requestScript, []);
  return {
    send(subsystem, message) {
      requests.stdin.write(`${subsystem} ${message.toString('hex')}\n`);
      return requests.readResult();
    },
    watchRefusals(onRefused) {
      const subscription = encodeLogSubscription().toString('hex');
      return startScript(logScript, [subscription], (line) => onRefused(parseRefusedPacket(line))).readResult();
    },
  };
}

/** Binds a socket to the log's group, which then delivers the headers of each packet at once. */
function encodeLogSubscription(): Buffer {
  const [configureLog, bindCommand, copyPacket, headerBytes] = [0x401, 1, 2, 128];
  const attributes = { command: 1, mode: 2, queueThreshold: 5 };
  return encodeNetlinkMessage(configureLog, 0, Buffer.concat([Buffer.of(0, 0), encodeNumber(refusalLogGroup, 2)]), [
    [attributes.command, Buffer.of(bindCommand)],
    [attributes.mode, Buffer.concat([encodeNumber(headerBytes, 4), Buffer.of(copyPacket, 0)])],
    [attributes.queueThreshold, 1],
  ]);
}

function parseRefusedPacket(line: string): RefusedPacket {
  const [client = '', address = '', port, protocol] = line.split(' ');
  return { client, address, port: Number(port), protocol: protocol === 'udp' ? 'udp' : 'tcp' };
}

import { type ChildProcess, spawn } from 'node:child_process';
import type { PendingLookup, SocketLookup } from '../../support/net/socket-lookup.ts';

/**
 * This Perl script queries the kernel for one socket per input line, and prints its uid and inode, or an empty line.
 * Node.js doesn't support netlink, but Perl does, without any modules. A listening socket (state 10) doesn't count as a
 * match. Source: sock_diag(7), and inet_diag.h of Linux.
 */
const script = `
  $| = 1;
  socket my $netlink, 16, 2, 4 or exit 1;
  while (<STDIN>) {
    my ($from, $fromPort, $to, $toPort) = split;
    my @ends = map { pack 'C4', split /[.]/ } $from, $to;
    my $question = pack 'C4L nna16a16L3', 2, 6, 0, 0, 0xffffffff, $fromPort, $toPort, @ends, 0, 0xffffffff, 0xffffffff;
    send $netlink, pack('LSSLL', 16 + length $question, 20, 1, 1, 0) . $question, 0 or exit 1;
    recv $netlink, my $answer, 8192, 0;
    my ($type, $state, $uid, $inode) = unpack 'x4S x11C x62L2', $answer . "\\0" x 100;
    print $type == 20 && $state != 10 ? "$uid $inode\\n" : "\\n";
  }`;

export interface NetlinkLookup {
  lookup: SocketLookup;
  close(): void;
}

/**
 * Finds sockets in microseconds, while reading the system's table takes milliseconds for each connection.
 * @param perl the path of Perl; if it doesn't exist or doesn't work, everything is looked up in the table
 * @param lookUpInTable used when the kernel doesn't find a socket
 */
export function createNetlinkLookup(perl: string, lookUpInTable: SocketLookup): NetlinkLookup {
  const pendingLookups: PendingLookup[] = [];
  const fallBackToTable = ({ local, remote, resolve }: PendingLookup) => resolve(lookUpInTable(local, remote));
  let child: ChildProcess | undefined = spawn(perl, ['-e', script], {
    stdio: ['pipe', 'pipe', 'ignore'],
    cwd: '/',
    env: { PATH: process.env.PATH },
  });
  const { stdin, stdout } = child;
  // The child ends with this process, because its input is closed then.
  for (const handle of [child, stdin, stdout] as { unref?(): void }[]) handle?.unref?.();
  const onChildExit = () => {
    child = undefined;
    for (const pending of pendingLookups.splice(0)) fallBackToTable(pending);
  };
  child.once('error', onChildExit).once('exit', onChildExit);
  stdin?.on('error', () => {});
  let partialLine = '';
  stdout?.setEncoding('latin1').on('data', (text: string) => {
    const lines = (partialLine + text).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) {
      const pending = pendingLookups.shift();
      const [uid, inode] = line.split(' ').map(Number);
      if (pending && uid !== undefined && inode !== undefined) pending.resolve({ uid, inode });
      else if (pending) fallBackToTable(pending);
    }
  });
  return {
    lookup: (local, remote) =>
      new Promise((resolve) => {
        const pending = { local, remote, resolve };
        // The script only handles IPv4.
        if (!child || local.address.includes(':')) return fallBackToTable(pending);
        pendingLookups.push(pending);
        stdin?.write(`${remote.address} ${remote.port} ${local.address} ${local.port}\n`);
      }),
    close: () => void child?.kill(),
  };
}

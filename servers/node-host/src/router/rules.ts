/**
 * Encodes the router's rules. In nft's syntax:
 *
 *   table ip devcluster {
 *     chain list0, list1 {
 *       ct mark ENTRY accept
 *       ip daddr FIRST-LAST [th dport PORT] ct mark set ENTRY accept
 *     }
 *     chain allowed { jump list0 or list1 }
 *     chain forward {
 *       type filter hook forward priority 0; policy drop
 *       ct direction reply ip protocol != udp accept
 *       jump allowed
 *       ct direction reply drop
 *       log group 1
 *       ip protocol tcp reject with tcp reset
 *       reject with icmp port-unreachable
 *     }
 *     chain input {
 *       type filter hook input priority 0; policy drop
 *       ct state established,related accept
 *       ip saddr ROUTER-LAST accept
 *     }
 *     chain output { type filter hook output priority 0; icmp type redirect drop }
 *     chain replies { type nat hook prerouting priority -110 }
 *     chain uplink { type nat hook postrouting priority 110; masquerade }
 *   }
 *
 * A connection has the mark of the entry that has let it out. So it outlasts the opening of its address, but not its entry.
 */
import type { RouterSpec } from '#protocols/devcluster/router';
import { type AddressRange, parseAddressRange, parseIPv4 } from '#support/net/ipv4';
import {
  acceptPacket,
  dropPacket,
  encodeFurtherRules,
  encodeReplacedRules,
  encodeTable,
  ipProtocols,
  jumpToChain,
  logPacket,
  markConnection,
  masqueradePacket,
  matchConnectionMark,
  matchField,
  matchKnownConnection,
  matchRange,
  matchReply,
  type Rule,
  rejectPacket,
} from '#support/net/nftables';

/** Addresses to which tasks may connect. Without a port, all ports are open. */
export interface Opening {
  addresses: AddressRange;
  port?: number | undefined;
  /** The mark of the entry that opens them. */
  mark: number;
}

/** The group of nfnetlink_log that gets the refused packets. */
export const refusalLogGroup = 1;

const allowedChain = 'allowed';
/** One of these chains is in force, while the other is filled with the next list. */
const listChains = ['list0', 'list1'] as const;
export type ListSlot = 0 | 1;
const icmpRedirect = 5;
/** A transaction must fit into the buffer of one netlink socket. */
const maxRulesPerTransaction = 100;

/** Encodes the table with no openings. */
export function encodeClosedRouter(spec: Pick<RouterSpec, 'subnet' | 'address'>): Buffer {
  const acceptKnown = [...matchKnownConnection(), ...acceptPacket()];
  // Docker's machine and a tunnel's forwarder have lower addresses, so other users of the machine don't reach the router.
  const fromCluster = matchRange('sourceAddress', parseIPv4(spec.address)!, parseAddressRange(spec.subnet)!.last);
  const isRedirect = [...matchField('protocol', '==', ipProtocols.icmp), ...matchField('icmpType', '==', icmpRedirect)];
  return encodeTable([
    ...listChains.map((name) => ({ name, rules: [] })),
    { name: allowedChain, rules: [] },
    {
      name: 'forward',
      hook: { name: 'forward', type: 'filter', priority: 0, dropsByDefault: true },
      rules: [
        // If the host has left the list, the task's acknowledgement gets a reset, so a task that only reads doesn't hang.
        [...matchReply(), ...matchField('protocol', '!=', ipProtocols.udp), ...acceptPacket()],
        jumpToChain(allowedChain),
        [...matchReply(), ...dropPacket()],
        logPacket(refusalLogGroup),
        [...matchField('protocol', '==', ipProtocols.tcp), ...rejectPacket('tcp-reset')],
        rejectPacket('port-unreachable'),
      ],
    },
    {
      name: 'input',
      hook: { name: 'input', type: 'filter', priority: 0, dropsByDefault: true },
      rules: [acceptKnown, [...fromCluster, ...acceptPacket()]],
    },
    // The uplink is in the tasks' own subnet, so the kernel would tell them to go there directly.
    {
      name: 'output',
      hook: { name: 'output', type: 'filter', priority: 0 },
      rules: [[...isRedirect, ...dropPacket()]],
    },
    // Before Linux 4.18, replies are only translated back if this hook has a chain too.
    { name: 'replies', hook: { name: 'prerouting', type: 'nat', priority: -110 }, rules: [] },
    { name: 'uplink', hook: { name: 'postrouting', type: 'nat', priority: 110 }, rules: [masqueradePacket()] },
  ]);
}

/** Encodes the transactions that fill the unused slot, and of which the last puts that slot in force. */
export function encodeList(slot: ListSlot, marks: readonly number[], openings: readonly Opening[]): Buffer[] {
  const rules = marks.map((mark) => [...matchConnectionMark(mark), ...acceptPacket()]);
  return [
    encodeReplacedRules(listChains[slot], []),
    ...encodeInBatches(slot, rules),
    ...encodeOpenings(slot, openings),
    encodeReplacedRules(allowedChain, [jumpToChain(listChains[slot])]),
  ];
}

/** Encodes the transactions that add openings to a slot. */
export function encodeOpenings(slot: ListSlot, openings: readonly Opening[]): Buffer[] {
  const rules = openings.map((each) => [...matchDestination(each), ...markConnection(each.mark), ...acceptPacket()]);
  return encodeInBatches(slot, rules);
}

function encodeInBatches(slot: ListSlot, rules: readonly Rule[]): Buffer[] {
  return Array.from({ length: Math.ceil(rules.length / maxRulesPerTransaction) }, (_, i) =>
    encodeFurtherRules(listChains[slot], rules.slice(i * maxRulesPerTransaction, (i + 1) * maxRulesPerTransaction)),
  );
}

function matchDestination({ addresses, port }: Opening): Rule {
  return [
    ...matchRange('destinationAddress', addresses.first, addresses.last),
    ...(port === undefined ? [] : matchField('destinationPort', '==', port)),
  ];
}

/**
 * Encodes the router's rules. In nft's syntax:
 *
 *   table ip devcluster {
 *     chain allowed { ip daddr FIRST-LAST [th dport PORT] accept }
 *     chain forward {
 *       type filter hook forward priority 0; policy drop
 *       ct state established,related accept
 *       jump allowed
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
 *     chain lookups { type nat hook prerouting priority -110; ip daddr NAMESERVER th dport PORT redirect to :PROXY }
 *     chain uplink { type nat hook postrouting priority 110; masquerade }
 *   }
 */
import type { RouterSpec } from '#protocols/devcluster/router';
import { type AddressRange, parseAddressRange, parseIPv4 } from '#support/net/ipv4';
import {
  acceptPacket,
  dropPacket,
  encodeFurtherRules,
  encodeTable,
  ipProtocols,
  jumpToChain,
  logPacket,
  masqueradePacket,
  matchField,
  matchKnownConnection,
  matchRange,
  type Rule,
  redirectPacket,
  rejectPacket,
} from '#support/net/nftables';

/** Addresses to which tasks may connect. Without a port, all ports are open. */
export interface Opening {
  addresses: AddressRange;
  port?: number | undefined;
}

/** The group of nfnetlink_log that gets the refused packets. */
export const refusalLogGroup = 1;

/** Each nameserver has its own proxy, so that a query's port tells where the query was meant to go. */
export const locateDnsProxy = (nameserverIndex: number): number => 5300 + nameserverIndex;

const allowedChain = 'allowed';
const icmpRedirect = 5;
/** A transaction must fit into the buffer of one netlink socket. */
const maxRulesPerTransaction = 100;

/** Encodes the table with no openings. */
export function encodeClosedRouter(spec: Pick<RouterSpec, 'subnet' | 'address' | 'nameservers'>): Buffer {
  const acceptKnown = [...matchKnownConnection(), ...acceptPacket()];
  // Docker's machine and a tunnel's forwarder have lower addresses, so other users of the machine don't reach the router.
  const fromCluster = matchRange('sourceAddress', parseIPv4(spec.address)!, parseAddressRange(spec.subnet)!.last);
  const isRedirect = [...matchField('protocol', '==', ipProtocols.icmp), ...matchField('icmpType', '==', icmpRedirect)];
  return encodeTable([
    { name: allowedChain, rules: [] },
    {
      name: 'forward',
      hook: { name: 'forward', type: 'filter', priority: 0, dropsByDefault: true },
      rules: [
        acceptKnown,
        jumpToChain(allowedChain),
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
    {
      name: 'lookups',
      hook: { name: 'prerouting', type: 'nat', priority: -110 },
      rules: spec.nameservers.map(({ host, port }, index) => [
        ...matchDestination({ addresses: parseAddressRange(host)!, port }),
        ...redirectPacket(locateDnsProxy(index)),
      ]),
    },
    { name: 'uplink', hook: { name: 'postrouting', type: 'nat', priority: 110 }, rules: [masqueradePacket()] },
  ]);
}

/** Encodes the transactions that add openings to the table. */
export function encodeOpenings(openings: readonly Opening[]): Buffer[] {
  const rules = openings.map((opening) => [...matchDestination(opening), ...acceptPacket()]);
  return Array.from({ length: Math.ceil(rules.length / maxRulesPerTransaction) }, (_, i) =>
    encodeFurtherRules(allowedChain, rules.slice(i * maxRulesPerTransaction, (i + 1) * maxRulesPerTransaction)),
  );
}

function matchDestination({ addresses, port }: Opening): Rule {
  return [
    ...matchRange('destinationAddress', addresses.first, addresses.last),
    ...(port === undefined ? [] : matchField('destinationPort', '==', port)),
  ];
}

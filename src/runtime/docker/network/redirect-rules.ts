/**
 * Encodes the gate's rules. In nft's syntax:
 *
 *   table ip devcluster {
 *     chain gate {
 *       type nat hook prerouting priority -110
 *       ip saddr SUBNET ip saddr != GATEWAY [ip saddr != FORWARDER] accept
 *       tcp dport BEGIN-END redirect to :PORT
 *     }
 *   }
 */
import { acceptPacket, encodeTable, ipProtocols, matchField, matchRange, redirectPacket } from '#support/net/nftables';
import type { PortRange } from '../../../topology/types.ts';

export interface Redirection {
  /** The first and the last address of the clients that aren't redirected, except for the next two. */
  subnet: { first: number; last: number };
  gateway: number;
  /** The address of a port forwarder in the cluster's network, through which web pages could reach the programs. */
  forwarder?: number | undefined;
  ports: readonly PortRange[];
  toPort: number;
}

/** The chain precedes those of iptables, whose priority is -100. */
const hook = { name: 'prerouting', type: 'nat', priority: -110 } as const;

/** Encodes one transaction, which replaces any earlier rules of the gate. */
export function encodeRedirectRules({ subnet, gateway, forwarder, ports, toPort }: Redirection): Buffer {
  const fromCluster = [
    ...matchRange('sourceAddress', subnet.first, subnet.last),
    ...matchField('sourceAddress', '!=', gateway),
    ...(forwarder === undefined ? [] : matchField('sourceAddress', '!=', forwarder)),
  ];
  const redirections = ports.map(({ begin, end }) => [
    ...matchField('protocol', '==', ipProtocols.tcp),
    ...matchRange('destinationPort', begin, end),
    ...redirectPacket(toPort),
  ]);
  return encodeTable([{ name: 'gate', hook, rules: [[...fromCluster, ...acceptPacket()], ...redirections] }]);
}

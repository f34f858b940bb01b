/**
 * Encodes rules as netlink messages for nf_tables, since the nodes' image has no `nft`. All chains are in the table
 * `ip devcluster`. Sources: netlink(7), and nfnetlink.h and nf_tables.h of Linux.
 */
import { type Attribute, encodeNetlinkMessage, encodeNumber, netlinkFlags } from './netlink-message.ts';

/** A rule is a list of expressions, which the kernel evaluates in order until one doesn't match. */
export type Rule = readonly Attribute[];

export interface Chain {
  name: string;
  /** A chain without a hook only gets packets by a jump. */
  hook?: { name: keyof typeof hooks; type: 'nat' | 'filter'; priority: number; dropsByDefault?: true };
  rules: readonly Rule[];
}

export const ipProtocols = { icmp: 1, tcp: 6, udp: 17 } as const;

const nftablesSubsystem = 10;
const messageTypes = {
  beginBatch: 0x10,
  endBatch: 0x11,
  addTable: 0xa00,
  deleteTable: 0xa02,
  addChain: 0xa03,
  addRule: 0xa06,
  deleteRules: 0xa08,
};
const ipv4Family = 2;
const hooks = { prerouting: 0, input: 1, forward: 2, output: 3, postrouting: 4 };
const registers = { verdict: 0, data: 1 };
const operators = { '==': 0, '!=': 1, '<=': 3, '>=': 5 };
const connectionKeys = { state: 0, direction: 1, mark: 3 };
const verdicts = { drop: 0, accept: 1, jump: -3 };

/** Fields of a packet. Header 1 is that of IP, and header 2 that of TCP, UDP or ICMP. */
const fields = {
  protocol: { header: 1, offset: 9, length: 1 },
  sourceAddress: { header: 1, offset: 12, length: 4 },
  destinationAddress: { header: 1, offset: 16, length: 4 },
  destinationPort: { header: 2, offset: 2, length: 2 },
  icmpType: { header: 2, offset: 0, length: 1 },
};

const table: Attribute = [1, 'devcluster'];

/** Encodes one transaction, which replaces any earlier table. A chain must follow those to which it jumps. */
export function encodeTable(chains: readonly Chain[]): Buffer {
  return encodeTransaction([
    // Only a table that exists can be deleted.
    encodeMessage('addTable', [table]),
    encodeMessage('deleteTable', [table]),
    encodeMessage('addTable', [table]),
    ...chains.flatMap((chain) => [encodeChain(chain), ...chain.rules.map((rule) => encodeRule(chain.name, rule))]),
  ]);
}

/** Encodes one transaction, which appends rules to an existing chain. */
export function encodeFurtherRules(chainName: string, rules: readonly Rule[]): Buffer {
  return encodeTransaction(rules.map((rule) => encodeRule(chainName, rule)));
}

/** Encodes one transaction, which replaces the rules of an existing chain. */
export function encodeReplacedRules(chainName: string, rules: readonly Rule[]): Buffer {
  const deletion = encodeMessage('deleteRules', [table, [2, chainName]]);
  return encodeTransaction([deletion, ...rules.map((rule) => encodeRule(chainName, rule))]);
}

export function matchField(field: keyof typeof fields, operator: keyof typeof operators, value: number): Rule {
  const { header, offset, length } = fields[field];
  return [
    buildExpression('payload', registers.data, header, offset, length),
    compareData(operator, encodeNumber(value, length)),
  ];
}

export function matchRange(field: keyof typeof fields, first: number, last: number): Rule {
  return [...matchField(field, '>=', first), ...matchField(field, '<=', last)];
}

/** Is `ct state established,related` in nft's syntax. The state's bits have the machine's byte order. */
export function matchKnownConnection(): Rule {
  const [establishedOrRelated, zero] = [Buffer.of(0b110, 0, 0, 0), Buffer.alloc(4)];
  const maskAndXor = [numberAttributes(establishedOrRelated), numberAttributes(zero)];
  return [
    buildExpression('ct', registers.data, connectionKeys.state),
    buildExpression('bitwise', registers.data, registers.data, zero.length, ...maskAndXor),
    compareData('!=', zero),
  ];
}

/** Is `ct direction reply` in nft's syntax. */
export function matchReply(): Rule {
  return [buildExpression('ct', registers.data, connectionKeys.direction), compareData('==', Buffer.of(1))];
}

/** Matches the packets of both directions, once `markConnection` has given their connection this mark. */
export function matchConnectionMark(mark: number): Rule {
  return [buildExpression('ct', registers.data, connectionKeys.mark), compareData('==', encodeNumber(mark, 4))];
}

export function markConnection(mark: number): Rule {
  const [key, sourceRegister]: [Attribute, Attribute] = [
    [2, connectionKeys.mark],
    [4, registers.data],
  ];
  return [
    buildExpression('immediate', registers.data, numberAttributes(encodeNumber(mark, 4))),
    [1, numberAttributes('ct', [key, sourceRegister])],
  ];
}

export const acceptPacket = (): Rule => giveVerdict(verdicts.accept);
export const dropPacket = (): Rule => giveVerdict(verdicts.drop);
export const jumpToChain = (name: string): Rule => giveVerdict(verdicts.jump, name);
export const masqueradePacket = (): Rule => [buildExpression('masq')];

/** Copies the packet to the program that listens to this group of nfnetlink_log. */
export const logPacket = (group: number): Rule => [buildExpression('log', encodeNumber(group, 2))];

/** With either response, the client's call fails with ECONNREFUSED. */
export function rejectPacket(response: 'tcp-reset' | 'port-unreachable'): Rule {
  const [withIcmp, withReset, portUnreachable] = [0, 1, Buffer.of(3)];
  const parameters = response === 'tcp-reset' ? [withReset] : [withIcmp, portUnreachable];
  return [buildExpression('reject', ...parameters)];
}

export function redirectPacket(port: number): Rule {
  return [
    buildExpression('immediate', registers.data, numberAttributes(encodeNumber(port, 2))),
    buildExpression('redir', registers.data),
  ];
}

function giveVerdict(...codeAndChain: Attribute[1][]): Rule {
  const verdict: Attribute = [2, numberAttributes(...codeAndChain)];
  return [buildExpression('immediate', registers.verdict, [verdict])];
}

function compareData(operator: keyof typeof operators, value: Buffer): Attribute {
  return buildExpression('cmp', registers.data, operators[operator], numberAttributes(value));
}

function buildExpression(name: string, ...parameters: Attribute[1][]): Attribute {
  return [1, numberAttributes(name, numberAttributes(...parameters))];
}

/** Gives the values the types 1, 2, 3 and so on. */
function numberAttributes(...values: Attribute[1][]): Attribute[] {
  return values.map((value, index) => [index + 1, value]);
}

function encodeChain({ name, hook }: Chain): Buffer {
  if (!hook) return encodeMessage('addChain', [table, [3, name]]);
  const position: Attribute = [4, numberAttributes(hooks[hook.name], hook.priority)];
  const policy: Attribute[] = hook.dropsByDefault ? [[5, verdicts.drop]] : [];
  return encodeMessage('addChain', [table, [3, name], position, ...policy, [7, hook.type]]);
}

function encodeRule(chainName: string, rule: Rule): Buffer {
  return encodeMessage('addRule', [table, [2, chainName], [4, rule]]);
}

function encodeTransaction(messages: readonly Buffer[]): Buffer {
  return Buffer.concat([encodeMessage('beginBatch', []), ...messages, encodeMessage('endBatch', [])]);
}

function encodeMessage(type: keyof typeof messageTypes, attributes: readonly Attribute[]): Buffer {
  const flags = type.startsWith('add') ? netlinkFlags.create | netlinkFlags.append : 0;
  return encodeNetlinkMessage(messageTypes[type], flags, Buffer.of(ipv4Family, 0, 0, nftablesSubsystem), attributes);
}

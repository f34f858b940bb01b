/**
 * Parses DNS queries and encodes responses. The dns-packet library only validates queries. Responses are written here,
 * since dns-packet doesn't compress names, which would change how much fits into 512 bytes. A message begins with a
 * header of 12 bytes: id, flags, and the numbers of questions, answers, authorities and additionals. Source: RFC 1035,
 * section 4.
 */
import { isIPv4 } from 'node:net';
import dnsPacket from 'dns-packet';

export const recordTypes = { A: 1, NS: 2, SOA: 6, AAAA: 28, SRV: 33, ANY: 255 } as const;

export const rcodes = { ok: 0, formatError: 1, serverFailure: 2, nameError: 3, refused: 5 } as const;

/** The response code is in the lowest four bits of the fourth byte. */
export const readResponseCode = (response: Buffer): number => response.readUInt8(3) & 0xf;

/** Whether a response has answers, or was truncated and so may have some over TCP. Source: RFC 1035, section 4.1.1. */
export const mayHaveRecords = (response: Buffer): boolean =>
  response.readUInt16BE(6) > 0 || (response.readUInt8(2) & 0x02) !== 0;

export interface Question {
  /** As in the question, with a final dot. */
  name: string;
  type: number;
}

export interface DnsQuery {
  id: number;
  /** The 16 bits of flags. */
  flags: number;
  question: Question;
  labels: string[];
  /** The question's bytes, which the response repeats. */
  questionBytes: Buffer;
  /** The codes of its EDNS options. */
  optionCodes?: readonly number[];
}

export type ResourceRecord = { name: string; ttl: number } & (
  | { type: 'A' | 'AAAA'; address: string }
  | { type: 'SRV'; weight: number; port: number; target: string }
  | { type: 'NS'; target: string }
  | {
      type: 'SOA';
      mname: string;
      rname: string;
      serial: number;
      refresh: number;
      retry: number;
      expire: number;
      minimum: number;
    }
);

export interface DnsResponse {
  rcode: number;
  /** Whether the response is for a name in this server's own zone. */
  authoritative: boolean;
  recursionAvailable: boolean;
  answers: ResourceRecord[];
  authorities: ResourceRecord[];
  additionals: ResourceRecord[];
}

const flagBits = {
  response: 0x8000,
  opcode: 0x7800,
  authoritative: 0x0400,
  truncated: 0x0200,
  recursionDesired: 0x0100,
  recursionAvailable: 0x0080,
  checkingDisabled: 0x0010,
};

/** Parses a query. Returns only an error code for an invalid query, and undefined for bytes that get no response. */
export function readQuery(message: Buffer): DnsQuery | { rcode: number } | undefined {
  if (message.length < 12) return undefined;
  const flags = message.readUInt16BE(2);
  if (flags & flagBits.response) return undefined;
  const questionCount = message.readUInt16BE(4);
  if (questionCount === 0) return { rcode: rcodes.serverFailure };
  const question = readQuestion(message);
  if (!question) return { rcode: rcodes.formatError };
  let optionCodes: number[];
  try {
    const { additionals = [] } = dnsPacket.decode(message);
    optionCodes = additionals.flatMap((record) =>
      record.type === 'OPT' ? record.options.map(({ code }) => code) : [],
    );
  } catch {
    return { rcode: rcodes.formatError };
  }
  return {
    id: message.readUInt16BE(0),
    flags,
    question: { name: `${question.labels.join('.')}.`, type: message.readUInt16BE(question.end - 4) },
    labels: question.labels,
    optionCodes,
    questionBytes: message.subarray(12, question.end),
  };
}

/**
 * The first question's labels and its end; undefined if it is incomplete or has a pointer, since there is nothing
 * before it to point to.
 */
function readQuestion(message: Buffer): { labels: string[]; end: number } | undefined {
  const labels: string[] = [];
  for (let at = 12; at < message.length;) {
    const length = message[at]!;
    if (length > 63) return undefined;
    // The name ends with a zero byte. Two bytes for the type and two for the class follow.
    if (length === 0) return at + 5 <= message.length ? { labels, end: at + 5 } : undefined;
    labels.push(message.toString('utf8', at + 1, at + 1 + length));
    at += length + 1;
  }
  return undefined;
}

/** Encodes the response to an invalid query, which has only a header. */
export function encodeFailure(message: Buffer, rcode: number): Buffer {
  const reply = Buffer.alloc(12);
  message.copy(reply, 0, 0, 2);
  reply.writeUInt16BE(flagBits.response | getEchoedFlags(message.readUInt16BE(2)) | rcode, 2);
  return reply;
}

/** Returns the query's flags that a response repeats. The question is answered whatever the opcode is. */
function getEchoedFlags(flags: number): number {
  const opcode = flags & flagBits.opcode;
  return opcode === 0 ? flags & (flagBits.recursionDesired | flagBits.checkingDisabled) : opcode;
}

/** The longest response that upstream sends over UDP. */
export const maxUdpBytes = 512;

/**
 * Encodes a response. If it is longer than `maxBytes`, additional records are dropped first, then answers from the end.
 * A truncated response is at least a byte shorter than the limit. Source: truncate() in resolver.go of Mesos-DNS.
 * @param markTruncated whether to tell the client that something is missing
 */
export function encodeDnsResponse(
  query: DnsQuery,
  response: DnsResponse,
  maxBytes: number,
  markTruncated: boolean,
): Buffer {
  const whole = writeResponse(query, response, false);
  if (whole.length <= maxBytes) return whole;
  const writeTruncated = (count: number) =>
    writeResponse(query, { ...response, additionals: [], answers: response.answers.slice(0, count) }, markTruncated);
  const withoutAdditionals = writeTruncated(response.answers.length);
  if (withoutAdditionals.length < maxBytes) return withoutAdditionals;
  // A binary search finds the most answers that fit.
  let fittingCount = 0;
  for (let excessiveCount = response.answers.length; excessiveCount - fittingCount > 1;) {
    const middle = (fittingCount + excessiveCount) >> 1;
    if (writeTruncated(middle).length < maxBytes) fittingCount = middle;
    else excessiveCount = middle;
  }
  return writeTruncated(fittingCount);
}

function writeResponse(query: DnsQuery, response: DnsResponse, truncated: boolean): Buffer {
  const out = createWriter(query);
  const counts = [response.answers, response.authorities, response.additionals].map((records) => {
    let count = 0;
    for (const record of records) if (out.record(record)) count++;
    return count;
  });
  return out.finish((header) => {
    header.writeUInt16BE(query.id, 0);
    let flags = flagBits.response | getEchoedFlags(query.flags) | response.rcode;
    if (response.authoritative) flags |= flagBits.authoritative;
    if (response.recursionAvailable) flags |= flagBits.recursionAvailable;
    if (truncated) flags |= flagBits.truncated;
    header.writeUInt16BE(flags, 2);
    header.writeUInt16BE(1, 4);
    for (const [i, count] of counts.entries()) header.writeUInt16BE(count, 6 + 2 * i);
  });
}

const typeCodes: Record<ResourceRecord['type'], number> = recordTypes;

function createWriter(query: DnsQuery) {
  let bytes = Buffer.alloc(512);
  let at = 12;
  /** The offset of each name, and of each suffix of a name. */
  const nameOffsets = new Map<string, number>();

  const reserve = (count: number) => {
    if (at + count > bytes.length) bytes = Buffer.concat([bytes], Math.max(bytes.length * 2, at + count));
    at += count;
    return at - count;
  };
  const u8 = (value: number) => {
    const offsetToWrite = reserve(1);
    bytes[offsetToWrite] = value;
  };
  const u16 = (value: number) => {
    const offsetToWrite = reserve(2);
    bytes.writeUInt16BE(value & 0xffff, offsetToWrite);
  };
  const u32 = (value: number) => {
    const offsetToWrite = reserve(4);
    bytes.writeUInt32BE(value >>> 0, offsetToWrite);
  };
  const writeName = (text: string, compress: boolean) => {
    let rest = text.replace(/\.+$/, '');
    while (rest !== '') {
      const offset = nameOffsets.get(rest);
      if (offset !== undefined && compress) return u16(0xc000 | offset);
      // A compression pointer has 14 bits, so it can't refer to later offsets.
      if (offset === undefined && at < 0x4000) nameOffsets.set(rest, at);
      const dot = rest.indexOf('.');
      const label = Buffer.from(dot < 0 ? rest : rest.slice(0, dot));
      if (label.length === 0 || label.length > 63) throw new RangeError(`'${text}' is not a DNS name`);
      u8(label.length);
      const offsetToWrite = reserve(label.length);
      label.copy(bytes, offsetToWrite);
      rest = dot < 0 ? '' : rest.slice(dot + 1);
    }
    u8(0);
  };
  const writeRecordData = (record: ResourceRecord) => {
    switch (record.type) {
      case 'A':
      case 'AAAA': {
        const address = packAddress(record.address);
        const offsetToWrite = reserve(address.length);
        address.copy(bytes, offsetToWrite);
        return;
      }
      case 'SRV':
        // The priority is always 0.
        u16(0);
        u16(record.weight);
        u16(record.port);
        // RFC 2782 forbids compression here.
        return writeName(record.target, false);
      case 'NS':
        return writeName(record.target, true);
      case 'SOA':
        writeName(record.mname, true);
        writeName(record.rname, true);
        for (const value of [record.serial, record.refresh, record.retry, record.expire, record.minimum]) u32(value);
    }
  };

  const questionOffset = reserve(query.questionBytes.length);
  query.questionBytes.copy(bytes, questionOffset);
  // Later names may point into the question's name, unless one of its labels contains a dot and would look like two.
  if (!query.labels.some((label) => label.includes('.')))
    for (let i = 0, offset = 12; i < query.labels.length; i++) {
      nameOffsets.set(query.labels.slice(i).join('.'), offset);
      offset += bytes[offset]! + 1;
    }

  return {
    /** Appends a record. Returns false, and appends nothing, if one of its names is invalid in DNS. */
    record(record: ResourceRecord): boolean {
      const start = at;
      try {
        writeName(record.name, true);
        u16(typeCodes[record.type]);
        // The class is IN (Internet).
        u16(1);
        u32(record.ttl);
        const lengthOffset = reserve(2);
        writeRecordData(record);
        bytes.writeUInt16BE(at - lengthOffset - 2, lengthOffset);
        return true;
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        at = start;
        for (const [text, offset] of nameOffsets) if (offset >= start) nameOffsets.delete(text);
        return false;
      }
    },
    finish(writeHeader: (header: Buffer) => void): Buffer {
      writeHeader(bytes);
      return bytes.subarray(0, at);
    },
  };
}

function packAddress(text: string): Buffer {
  return isIPv4(text) ? Buffer.from(text.split('.').map(Number)) : packIPv6(text);
}

/** Converts an IPv6 address in any textual form to 16 bytes. */
function packIPv6(text: string): Buffer {
  const plain = text.replace(/%.*$/, '').replace(/:(\d+)\.(\d+)\.(\d+)\.(\d+)$/, (_, ...octets: string[]) => {
    const group = (i: number) => ((Number(octets[i]) << 8) | Number(octets[i + 1])).toString(16);
    return `:${group(0)}:${group(2)}`;
  });
  const [head = '', tail] = plain.split('::');
  const groups = (part: string) => (part === '' ? [] : part.split(':'));
  const left = groups(head);
  const right = tail === undefined ? [] : groups(tail);
  const all = [...left, ...Array.from({ length: Math.max(8 - left.length - right.length, 0) }, () => '0'), ...right];
  const bytes = Buffer.alloc(16);
  for (const [i, group] of all.slice(0, 8).entries()) bytes.writeUInt16BE(Number.parseInt(group, 16) & 0xffff, 2 * i);
  return bytes;
}

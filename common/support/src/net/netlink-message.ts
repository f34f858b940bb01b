/**
 * Encodes requests to the Linux kernel. Netlink's own headers have the machine's byte order, which is little-endian on
 * amd64 and arm64. Source: netlink(7).
 */

/** An attribute holds a 32-bit number in network byte order, a string, bytes, or further attributes. */
export type Attribute = readonly [type: number, value: number | string | Buffer | readonly Attribute[]];

export const netlinkFlags = { request: 0x1, replace: 0x100, create: 0x400, append: 0x800 } as const;

/** @param familyHeader the fixed structure that precedes the attributes in messages of this type */
export function encodeNetlinkMessage(
  type: number,
  flags: number,
  familyHeader: Buffer,
  attributes: readonly Attribute[],
): Buffer {
  const message = Buffer.concat([Buffer.alloc(16), familyHeader, ...attributes.map(encodeAttribute)]);
  message.writeUInt32LE(message.length, 0);
  message.writeUInt16LE(type, 4);
  message.writeUInt16LE(netlinkFlags.request | flags, 6);
  return message;
}

/** Encodes a number in network byte order. */
export function encodeNumber(value: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.writeUIntBE(value >>> 0, 0, length);
  return bytes;
}

function encodeAttribute([type, value]: Attribute): Buffer {
  const nestedFlag = 0x8000;
  const payload = encodeValue(value);
  const padded = Buffer.alloc(4 + Math.ceil(payload.length / 4) * 4);
  padded.writeUInt16LE(4 + payload.length, 0);
  padded.writeUInt16LE(Array.isArray(value) ? type | nestedFlag : type, 2);
  payload.copy(padded, 4);
  return padded;
}

function encodeValue(value: Attribute[1]): Buffer {
  if (typeof value === 'number') return encodeNumber(value, 4);
  if (typeof value === 'string') return Buffer.from(`${value}\0`);
  return Buffer.isBuffer(value) ? value : Buffer.concat(value.map(encodeAttribute));
}

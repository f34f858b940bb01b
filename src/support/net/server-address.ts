export interface ServerAddress {
  host: string;
  port: number;
}

/** Splits `host:port` at its last colon, without validating either part. */
export function splitAddress(address: string): ServerAddress {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon), port: Number(address.slice(colon + 1)) };
}

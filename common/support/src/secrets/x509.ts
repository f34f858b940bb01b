// Creates X.509 certificates for TLS servers. Sources: RFC 5280, and ITU-T X.690 for the DER encoding.
// `@peculiar/x509` needs a newer Node.js, and has no name constraints. This code only writes, and Node.js parses each result.
//
// A cluster's authority is name-constrained. Java checks only an intermediate's constraints, but adding one would
// replace the `ca.pem` that users have imported. Keys are RSA and validity comes in fixed periods, so every node issues
// the same bytes, and a browser's exception survives a failover.
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPair,
  type KeyObject,
  sign,
  X509Certificate,
} from 'node:crypto';
import { promisify } from 'node:util';

/** A certificate authority, with the one key that all its servers use. Everything is PEM. */
export interface Authority {
  certificate: string;
  key: string;
  serverKey: string;
}

interface Party {
  name: string;
  key: KeyObject;
}

const dayMs = 24 * 3600_000;
/** A server's certificate is valid for two such periods, since Apple's systems refuse more than 825 days. */
const periodMs = 400 * dayMs;
const authorityLifetimeMs = 20 * periodMs;

/** The authority can only vouch for `domain` and the names below it, if the client checks a root's constraints; Java doesn't. */
export async function createAuthority(domain: string, now = Date.now()): Promise<Authority> {
  const [key, serverKey] = await Promise.all([generateKey(), generateKey()]);
  const anyAddress = [8, 32].map((length) => sequence(encode(0x87, Buffer.alloc(length))));
  const nameConstraints = sequence(encode(0xa0, sequence(dnsName(domain))), encode(0xa1, ...anyAddress));
  const constraints = extension(oids.nameConstraints, nameConstraints, true);
  return { certificate: signAuthorityCertificate(toAuthorityParty(domain, key), now, [constraints]), key, serverKey };
}

/**
 * Creates an authority that signs these names and nothing else, since its key is discarded.
 * @returns the authority's certificate, the servers' key, and a certificate for each name, all as PEM
 */
export async function signNamesOnce(
  names: readonly string[],
  now = Date.now(),
): Promise<{ authority: string; serverKey: string; certificates: string[] }> {
  const [key, serverKey] = await Promise.all([generateKey(), generateKey()]);
  const issuer = toAuthorityParty('aliases', key);
  const subject = { name: 'alias of devcluster', key: createPrivateKey(serverKey) };
  const certificates = names.map((name) => signServerCertificate(subject, name, now, issuer));
  return { authority: signAuthorityCertificate(issuer, now), serverKey, certificates };
}

/**
 * Issues the certificate of a name below the authority's domain. Within a period, the result is the same on every node
 * and after every restart, which matters because browsers remember their exceptions by the certificate.
 */
export function issueCertificate(authority: Authority, domain: string, name: string, now = Date.now()): string {
  return signServerCertificate(
    toBalancerParty(authority.serverKey),
    name,
    now,
    toAuthorityParty(domain, authority.key),
  );
}

/** @returns the given private key, or else a new one, followed by its self-signed certificate */
export async function createSelfSigned(name: string, existingKey?: string, now = Date.now()): Promise<string> {
  const key = existingKey ?? (await generateKey());
  return key + signServerCertificate(toBalancerParty(key), name, now);
}

async function generateKey(): Promise<string> {
  // Unlike those of ECDSA, RSA's signatures are deterministic.
  const { privateKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** The name is unique to the key, so that a trust store can hold the authorities of several clusters of one name. */
function toAuthorityParty(domain: string, pem: string): Party {
  const key = createPrivateKey(pem);
  return { name: `${domain.slice(0, 40)} ${keyId(key).toString('hex', 0, 4)} (devcluster)`, key };
}

const toBalancerParty = (pem: string): Party => ({ name: 'load balancer of devcluster', key: createPrivateKey(pem) });

function signAuthorityCertificate(self: Party, now: number, constraints: readonly Buffer[] = []): string {
  return signCertificate(
    self,
    self,
    [now - periodMs - dayMs, now + authorityLifetimeMs],
    [
      extension(oids.basicConstraints, sequence(booleanTrue, encode(0x02, hex('00'))), true),
      extension(oids.keyUsage, keyUsages.signCertificates, true),
      ...constraints,
    ],
  );
}

function signServerCertificate(subject: Party, name: string, now: number, issuer = subject): string {
  const periodStart = now - (now % periodMs);
  const validity = [periodStart - dayMs, periodStart + 2 * periodMs] as const;
  return signCertificate(subject, issuer, validity, [
    extension(oids.basicConstraints, sequence(), true),
    extension(oids.subjectAltName, sequence(dnsName(name))),
  ]);
}

function signCertificate(subject: Party, issuer: Party, validity: readonly [number, number], extensions: Buffer[]) {
  const algorithm = sequence(oid(oids.sha256WithRsa), encode(0x05));
  const allExtensions = sequence(
    ...extensions,
    extension(oids.extendedKeyUsage, sequence(oid(oids.serverAuth))),
    extension(oids.subjectKeyId, encode(0x04, keyId(subject.key))),
    extension(oids.authorityKeyId, sequence(encode(0x80, keyId(issuer.key)))),
  );
  const fields = Buffer.concat([
    algorithm,
    encodeName(issuer.name),
    sequence(...validity.map(encodeTime)),
    encodeName(subject.name),
    publicKeyOf(subject.key),
    encode(0xa3, allExtensions),
  ]);
  const version3 = encode(0xa0, encode(0x02, hex('02')));
  // Firefox refuses two certificates with the same issuer and serial number. The first byte keeps the number positive.
  const serialNumber = encode(0x02, hex('01'), digest(fields).subarray(0, 15));
  const body = sequence(version3, serialNumber, fields);
  const signature = encode(0x03, hex('00'), sign('sha256', body, issuer.key));
  return new X509Certificate(sequence(body, algorithm, signature)).toString();
}

/** The object identifiers, already encoded. */
const oids = {
  sha256WithRsa: '2a864886f70d01010b',
  commonName: '550403',
  serverAuth: '2b06010505070301',
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  nameConstraints: '551d1e',
  authorityKeyId: '551d23',
  extendedKeyUsage: '551d25',
} as const;

/** Encodes a value of less than 64 kB as its tag, length and content. */
function encode(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const lengthBytes = length < 0x100 ? [length] : [length >> 8, length & 0xff];
  const head = length < 0x80 ? [tag, length] : [tag, 0x80 | lengthBytes.length, ...lengthBytes];
  return Buffer.concat([Buffer.from(head), content]);
}

const hex = (digits: string) => Buffer.from(digits, 'hex');
const sequence = (...parts: Buffer[]) => encode(0x30, ...parts);
const oid = (digits: string) => encode(0x06, hex(digits));
const dnsName = (name: string) => encode(0x82, Buffer.from(name));
const booleanTrue = encode(0x01, hex('ff'));
const keyUsages = { signCertificates: encode(0x03, hex('0204')) };
const digest = (data: Buffer) => createHash('sha256').update(data).digest();
const publicKeyOf = (key: KeyObject) => createPublicKey(key).export({ type: 'spki', format: 'der' });
const keyId = (key: KeyObject) => digest(publicKeyOf(key)).subarray(0, 20);

function extension(id: string, value: Buffer, isCritical = false): Buffer {
  return sequence(oid(id), ...(isCritical ? [booleanTrue] : []), encode(0x04, value));
}

function encodeName(commonName: string): Buffer {
  return sequence(encode(0x31, sequence(oid(oids.commonName), encode(0x0c, Buffer.from(commonName)))));
}

/** Years before 2050 must have two digits (UTCTime), and later ones four (GeneralizedTime). */
function encodeTime(ms: number): Buffer {
  const text = new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '');
  return text < '2050' ? encode(0x17, Buffer.from(text.slice(2))) : encode(0x18, Buffer.from(text));
}

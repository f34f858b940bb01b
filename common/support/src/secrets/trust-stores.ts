// Reads and writes the files that list which authorities a program trusts: PEM bundles, and Java's key stores.
import { createHash, X509Certificate } from 'node:crypto';
import { valueOr } from '../errors.ts';

/** Returns the certificates of a PEM bundle as DER. */
export function listPemCertificates(text: string): Buffer[] {
  const blocks = text.matchAll(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g);
  return [...blocks].map(([, base64 = '']) => Buffer.from(base64, 'base64'));
}

export function formatPemBundle(certificates: readonly Buffer[]): string {
  const formatBody = (der: Buffer) => der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return certificates
    .map((der) => `-----BEGIN CERTIFICATE-----\n${formatBody(der)}-----END CERTIFICATE-----\n`)
    .join('');
}

/** A certificate begins with two nested sequences, whose lengths take two bytes each. Source: RFC 5280, 4.1. */
const sequenceHead = Buffer.from([0x30, 0x82]);

/** Returns the certificates of Java's `cacerts` as DER. Both its formats, JKS and PKCS #12 without a password, hold them as they are. */
export function listJavaCertificates(store: Buffer): Buffer[] {
  const certificates: Buffer[] = [];
  for (let at = store.indexOf(sequenceHead); at >= 0; at = store.indexOf(sequenceHead, at + 1)) {
    if (store[at + 4] !== sequenceHead[0]) continue;
    const certificate = valueOr(
      () => new X509Certificate(store.subarray(at, at + 4 + store.readUInt16BE(at + 2))),
      null,
    );
    if (certificate) certificates.push(certificate.raw);
  }
  return certificates;
}

/**
 * Builds a trust store in the format JKS, which every Java since 8 opens without options. It has the password of `cacerts`,
 * since apps often pass that one. Source: engineStore in sun/security/provider/JavaKeyStore.java of OpenJDK.
 */
export function buildJavaTrustStore(certificates: readonly Buffer[]): Buffer {
  const [magic, version, trustedCertificateTag] = [0xfeedfeed, 2, 2];
  const entries = certificates.flatMap((der, i) => {
    const createdAt = Buffer.alloc(8);
    return [
      encodeInt(trustedCertificateTag),
      encodeText(`ca-${i}`),
      createdAt,
      encodeText('X.509'),
      encodeInt(der.length),
      der,
    ];
  });
  const body = Buffer.concat([encodeInt(magic), encodeInt(version), encodeInt(certificates.length), ...entries]);
  const password = Buffer.from('changeit', 'utf16le').swap16();
  return Buffer.concat([body, createHash('sha1').update(password).update('Mighty Aphrodite').update(body).digest()]);
}

function encodeInt(value: number, length = 4): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.writeUIntBE(value, 0, length);
  return bytes;
}

const encodeText = (ascii: string): Buffer => Buffer.concat([encodeInt(ascii.length, 2), Buffer.from(ascii)]);

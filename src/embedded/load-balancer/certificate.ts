import { generateKeyPair, randomBytes, X509Certificate } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import forge from 'node-forge';
import { valueOr } from '../../support/errors.ts';
import { readTextIfExists, writeFileAtomic } from '../../support/files/file-io.ts';

const dayMs = 24 * 3600_000;
/** Apple's systems refuse certificates that are valid for more than 825 days. */
const validDays = 800;

/**
 * A private key and its self-signed certificate, as one PEM text. It is kept in the file, since browsers remember their
 * exceptions by the certificate.
 */
export async function loadCertificate(file: string): Promise<string> {
  const stored = (await readTextIfExists(file)) ?? '';
  if (valueOr(() => Date.parse(new X509Certificate(stored).validTo), 0) > Date.now() + dayMs) return stored;
  const pem = await createCertificate();
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeFileAtomic(file, pem);
  return pem;
}

async function createCertificate(): Promise<string> {
  const { publicKey, privateKey } = await promisify(generateKeyPair)('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
  });
  const certificate = forge.pki.createCertificate();
  const name = [{ name: 'commonName', value: 'devcluster load balancer' }];
  certificate.publicKey = forge.pki.publicKeyFromPem(publicKey);
  // Firefox refuses two certificates with the same issuer and serial number. The first byte keeps the number positive.
  certificate.serialNumber = `01${randomBytes(15).toString('hex')}`;
  certificate.validity.notBefore = new Date(Date.now() - dayMs);
  certificate.validity.notAfter = new Date(Date.now() + validDays * dayMs);
  certificate.setSubject(name);
  certificate.setIssuer(name);
  certificate.setExtensions([
    { name: 'basicConstraints', cA: false },
    { name: 'extKeyUsage', serverAuth: true },
    { name: 'subjectAltName', altNames: [{ type: 2, value: 'localhost' }] },
  ]);
  certificate.sign(forge.pki.privateKeyFromPem(privateKey), forge.md.sha256.create());
  return privateKey + forge.pki.certificateToPem(certificate);
}

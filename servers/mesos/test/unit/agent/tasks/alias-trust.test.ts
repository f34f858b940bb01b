import { X509Certificate } from 'node:crypto';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { expect, it } from 'vitest';
import { buildJavaTrustStore, listJavaCertificates, listPemCertificates } from '#support/secrets/trust-stores';
import { signNamesOnce } from '#support/secrets/x509';
import {
  buildProxyExemptions,
  buildTrustVariables,
  trustFolder,
  writeTrustStores,
} from '../../../../src/agent/tasks/alias-trust.ts';

it.each(['SSL_CERT_FILE', 'REQUESTS_CA_BUNDLE', 'NODE_EXTRA_CA_CERTS'])("leaves a task's own %s alone", (name) => {
  expect(buildTrustVariables({})).toHaveProperty(name);
  expect(buildTrustVariables({ [name]: '/own.pem' })).not.toHaveProperty(name);
});

it("doesn't hide a task's CURL_CA_BUNDLE from requests", () => {
  expect(buildTrustVariables({ CURL_CA_BUNDLE: '/own.pem' })).not.toHaveProperty('REQUESTS_CA_BUNDLE');
});

it.each(['SSL_CERT_FILE', 'CURL_CA_BUNDLE', 'NODE_EXTRA_CA_CERTS'])("extends the system's bundle in %s", (name) => {
  const variables = buildTrustVariables({ [name]: '/etc/ssl/certs/ca-certificates.crt' });
  expect(variables[name]).toBe(`${trustFolder}/bundle.pem`);
});

it("puts a task's own Java options last", () => {
  const own = '-Djavax.net.ssl.trustStore=/own.jks';
  expect(buildTrustVariables({ JAVA_TOOL_OPTIONS: own }).JAVA_TOOL_OPTIONS).toMatch(/cacerts -D.*own\.jks$/);
});

it("writes stores with the aliases' authority, the public ones, and those of the image", async () => {
  const signed = await Promise.all([1, 2, 3].map(() => signNamesOnce([])));
  const [authority = '', ofSystem = '', ofJava = ''] = signed.map((each) => each.authority);
  const toDer = (pem: string) => new X509Certificate(pem).raw;
  const image: Record<string, Buffer> = {
    '/etc/pki/tls/certs/ca-bundle.crt': Buffer.from(ofSystem),
    '/jdk/jre/lib/security/cacerts': buildJavaTrustStore([toDer(ofJava)]),
  };
  await using folder = await mkdtempDisposable(join(tmpdir(), 'trust-'));
  await writeTrustStores(folder.path, { authority, own: { JAVA_HOME: '/jdk' }, readFile: async (path) => image[path] });
  const encode = (certificates: Buffer[]) => certificates.map((der) => der.toString('base64'));
  const expected = encode([authority, ofSystem, ...rootCertificates].map(toDer));
  expect(encode(listPemCertificates(await readFile(join(folder.path, 'bundle.pem'), 'utf8')))).toEqual(expected);
  const java = listJavaCertificates(await readFile(join(folder.path, 'cacerts')));
  expect(encode(java)).toEqual([...expected, ...encode([toDer(ofJava)])]);
});

it("exempts the aliases from a task's proxy, and changes nothing without one", () => {
  const hosts = ['pay.test', '*.s3.test'];
  const list = '.mesos,pay.test,.s3.test';
  const own = { https_proxy: 'http://proxy.test', no_proxy: '.mesos' };
  expect(buildProxyExemptions(own, hosts)).toEqual({ no_proxy: list, NO_PROXY: list });
  expect(buildProxyExemptions({ no_proxy: '.mesos' }, hosts)).toEqual({});
});

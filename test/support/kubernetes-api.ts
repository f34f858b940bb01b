import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Manifest } from '../../src/features/kubernetes/internal/manifest.ts';
import { freePorts } from './free-ports.ts';

/** A real Kubernetes API without nodes or controllers, which says what it thinks of manifests. */
export interface KubernetesApi {
  /** @returns why it refuses the manifest, if it does */
  judge(manifest: Manifest): Promise<string | undefined>;
  close(): Promise<void>;
}

/** Starts etcd and kube-apiserver of a folder, as the current user on loopback ports. */
export async function startKubernetesApi(programs: string): Promise<KubernetesApi> {
  const folder = await mkdtemp(join(tmpdir(), 'kubernetes-'));
  const [clients = 0, peers = 0, port = 0] = await freePorts(3);
  const file = (name: string) => join(folder, name);
  const children: ChildProcess[] = [];
  const run = (name: string, options: Record<string, string | number>) => {
    const args = Object.entries(options).map(([key, value]) => `--${key}=${value}`);
    const child = spawn(join(programs, name), args, { stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr?.pipe(createWriteStream(file(`${name}.log`)));
    children.push(child);
  };
  const close = async () => {
    for (const child of children.splice(0).reverse())
      if (child.exitCode === null && child.signalCode === null)
        await new Promise<void>((resolve) => {
          child.once('exit', () => resolve());
          child.kill('SIGKILL');
        });
    await rm(folder, { recursive: true, force: true });
  };
  const token = randomBytes(16).toString('hex');
  const { privateKey, publicKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
  await writeFile(file('accounts.key'), privateKey);
  await writeFile(file('accounts.pub'), publicKey);
  await writeFile(file('tokens.csv'), `${token},tests,tests,"system:masters"\n`);
  const etcd = `http://127.0.0.1:${clients}`;
  run('etcd', {
    'data-dir': file('etcd'),
    'listen-client-urls': etcd,
    'advertise-client-urls': etcd,
    'listen-peer-urls': `http://127.0.0.1:${peers}`,
    'initial-advertise-peer-urls': `http://127.0.0.1:${peers}`,
    'initial-cluster': `default=http://127.0.0.1:${peers}`,
    'unsafe-no-fsync': 'true',
  });
  run('kube-apiserver', {
    'etcd-servers': etcd,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'secure-port': port,
    'cert-dir': folder,
    'token-auth-file': file('tokens.csv'),
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': file('accounts.pub'),
    'service-account-signing-key-file': file('accounts.key'),
    'service-cluster-ip-range': '10.96.0.0/16',
    'endpoint-reconciler-type': 'none',
    'allow-privileged': 'true',
    'disable-admission-plugins': 'ServiceAccount',
  });
  const ask = async (method: string, path: string, body?: unknown) => {
    const ca = await readFile(file('apiserver.crt'));
    return new Promise<{ status: number; text: string }>((resolve, reject) => {
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
      const options = { host: '127.0.0.1', port, method, path, ca, headers };
      const asked = request(options, (answer) => {
        const parts: Buffer[] = [];
        answer.on('data', (part: Buffer) => parts.push(part));
        answer.on('end', () => resolve({ status: answer.statusCode ?? 0, text: Buffer.concat(parts).toString() }));
        answer.on('error', reject);
      });
      asked.on('error', reject);
      asked.end(body === undefined ? undefined : JSON.stringify(body));
    });
  };
  const isReady = () =>
    ask('GET', '/api/v1/namespaces/default').then(
      ({ status }) => status === 200,
      () => false,
    );
  try {
    while (!(await isReady())) {
      const ended = children.find(({ exitCode }) => exitCode !== null);
      if (ended) throw new Error(`${ended.spawnfile} ended: ${await readFile(file('kube-apiserver.log'), 'utf8')}`);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  } catch (error) {
    await close();
    throw error;
  }
  return {
    async judge(manifest) {
      const { status, text } = await ask('POST', `${pathOf(manifest)}?dryRun=All&fieldValidation=Strict`, manifest);
      return status === 201 ? undefined : (JSON.parse(text) as { message: string }).message;
    },
    close,
  };
}

function pathOf({ apiVersion, kind }: Manifest): string {
  const root = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  return `${root}/namespaces/default/${kind === 'Ingress' ? 'ingresses' : `${kind.toLowerCase()}s`}`;
}

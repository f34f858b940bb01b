import { createHash, randomBytes } from 'node:crypto';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';

const types = {
  manifest: 'application/vnd.docker.distribution.manifest.v2+json',
  config: 'application/vnd.docker.container.image.v1+json',
  layer: 'application/vnd.docker.image.rootfs.diff.tar.gzip',
} as const;

/** How the registry answers questions for one repository. */
export type Behaviour =
  | { kind: 'serves' }
  /** Sends half of the last layer, and the rest only when the test says so. */
  | { kind: 'stalls' }
  /** Takes questions and never answers. */
  | { kind: 'is silent' };

export interface ImageOptions {
  /** Of the machines it is for; default: this one's. */
  architecture?: string;
  /** The archive of a first layer, with the programs that a task needs. */
  base?: Buffer;
  /** Incompressible bytes, in additional layers. */
  layers?: readonly number[];
  config?: Record<string, unknown>;
}

export interface FakeRegistry {
  /** `127.0.0.1:port`, which engines take without TLS. */
  readonly host: string;
  /** Makes an image with one file, and lets the tag mean it. @returns its digest */
  put(repository: string, tag: string, content: string, behaviour?: Behaviour, options?: ImageOptions): Promise<string>;
  /** Changes its behaviour; stalled answers continue. */
  behave(repository: string, behaviour: Behaviour): void;
  /** The names and tags of requested manifests. */
  readonly asked: string[];
  close(): Promise<void>;
}

export interface RegistryOptions {
  /** `user:password` that it asks for. */
  login?: string;
}

/** A registry with small images in memory. */
export async function startFakeRegistry({ login }: RegistryOptions = {}): Promise<FakeRegistry> {
  const manifests = new Map<string, Buffer>();
  const blobs = new Map<string, Buffer>();
  const behaviours = new Map<string, Behaviour>();
  const stalled: (() => void)[] = [];
  const asked: string[] = [];

  const response: RequestListener = (request, response) => {
    const send = (status: number, headers: Record<string, string>, body: Buffer | string = '') => {
      response.writeHead(status, { 'content-length': String(Buffer.byteLength(body)), ...headers });
      response.end(request.method === 'HEAD' ? undefined : body);
    };
    const refuse = (status: number, code: string, message: string, headers = {}) =>
      send(status, { 'content-type': 'application/json', ...headers }, JSON.stringify({ errors: [{ code, message }] }));
    if (login !== undefined && request.headers.authorization !== `Basic ${Buffer.from(login).toString('base64')}`)
      return refuse(401, 'UNAUTHORIZED', 'authentication required', { 'www-authenticate': 'Basic realm="test"' });
    if (request.url === '/v2/') return send(200, {});
    const [, name = '', kind = '', reference = ''] =
      /^\/v2\/(.+)\/(manifests|blobs)\/([^/?]+)/.exec(request.url ?? '') ?? [];
    const behaviour = behaviours.get(name) ?? { kind: 'serves' };
    if (behaviour.kind === 'is silent') return;
    if (kind === 'manifests') {
      asked.push(`${name}:${reference}`);
      const found = manifests.get(`${name}:${reference}`);
      if (!found) return refuse(404, 'MANIFEST_UNKNOWN', 'manifest unknown');
      return send(200, { 'content-type': types.manifest, 'docker-content-digest': digestOf(found) }, found);
    }
    const body = blobs.get(reference);
    if (!body) return refuse(404, 'BLOB_UNKNOWN', 'blob unknown to registry');
    const isLayer = body[0] === 0x1f;
    const from = firstByte(request);
    const half = from + Math.ceil((body.length - from) / 2);
    const stops = isLayer && half < body.length;
    const headers = {
      'content-type': 'application/octet-stream',
      'accept-ranges': 'bytes',
      ...(from > 0 ? { 'content-range': `bytes ${from}-${body.length - 1}/${body.length}` } : {}),
    };
    const beginWith = (then: () => void) => {
      response.writeHead(from > 0 ? 206 : 200, { ...headers, 'content-length': String(body.length - from) });
      response.write(body.subarray(from, half), then);
    };
    if (stops && behaviour.kind === 'stalls')
      return beginWith(() => void stalled.push(() => response.end(body.subarray(half))));
    send(from > 0 ? 206 : 200, headers, body.subarray(from));
  };

  const server = createServer(response);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const release = () => {
    for (const goOn of stalled.splice(0)) goOn();
  };
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    asked,
    behave(repository, behaviour) {
      behaviours.set(repository, behaviour);
      release();
    },
    async put(repository, tag, content, behaviour = { kind: 'serves' }, options = {}) {
      behaviours.set(repository, behaviour);
      const tars = [await tarOf(content), ...(await Promise.all((options.layers ?? []).map((size) => tarOf(size))))];
      if (options.base) tars.unshift(options.base);
      const layers = tars.map((tar) => gzipSync(tar, { level: 1 }));
      const config = Buffer.from(
        JSON.stringify({
          architecture: options.architecture ?? (process.arch === 'arm64' ? 'arm64' : 'amd64'),
          os: 'linux',
          config: { Cmd: ['/bin/true'], Labels: { 'devcluster.test': 'fake-registry' }, ...options.config },
          rootfs: { type: 'layers', diff_ids: tars.map(digestOf) },
          history: tars.map(() => ({ created: '1970-01-01T00:00:00Z' })),
        }),
      );
      const described = (mediaType: string, body: Buffer) => ({ mediaType, size: body.length, digest: digestOf(body) });
      for (const body of [...layers, config]) blobs.set(digestOf(body), body);
      const manifest = {
        schemaVersion: 2,
        mediaType: types.manifest,
        config: described(types.config, config),
        layers: layers.map((layer) => described(types.layer, layer)),
      };
      const body = Buffer.from(JSON.stringify(manifest));
      for (const reference of [tag, digestOf(body)]) manifests.set(`${repository}:${reference}`, body);
      return digestOf(body);
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function firstByte(request: IncomingMessage): number {
  return Number(/^bytes=(\d+)-/.exec(request.headers.range ?? '')?.[1] ?? 0);
}

function digestOf(body: Buffer): string {
  return `sha256:${createHash('sha256').update(body).digest('hex')}`;
}

/** @param content of the one file, or how many random bytes it has */
async function tarOf(content: string | number): Promise<Buffer> {
  const archive = pack();
  archive.entry(
    { name: typeof content === 'string' ? 'content' : `random-${content}`, mtime: new Date(0) },
    typeof content === 'string' ? content : randomBytes(content),
  );
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

import { readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { systemCode } from '#support/errors';
import type { HttpRequest, HttpResult } from '#support/http/server';
import { packageRoot } from '#support/package/package-root';
import { commonHeaders } from './browser-security.ts';
import { describeMissingInstallation } from './installation.ts';

/** The output of the build for src/console/. */
const folder = () => join(packageRoot(), 'dist', 'console');

/** The content types by file extension. */
const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
  '.wasm': 'application/wasm',
};

/**
 * Serves the web UI's static files. Those in /assets/ have a hash of their content in their names, and never change. A
 * file may also exist in compressed form.
 */
export async function serveStaticFile({ path, headers }: HttpRequest, policy: string): Promise<HttpResult> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const type = contentTypes[extname(name)];
  if (type === undefined || !/^[\w-]+(?:[./][\w-]+)*$/.test(name)) return notFound(path);
  const responseHeaders = {
    ...commonHeaders,
    'Content-Type': type,
    'Content-Security-Policy': policy,
    'Cache-Control': name.startsWith('assets/') ? 'public, max-age=31536000, immutable' : 'no-cache',
    Vary: 'Accept-Encoding',
  };
  const compressed = /\bbr\b/.test(String(headers['accept-encoding'])) ? await read(`${name}.br`) : undefined;
  if (compressed) return { status: 200, headers: { ...responseHeaders, 'Content-Encoding': 'br' }, body: compressed };
  const body = await read(name);
  return body ? { status: 200, headers: responseHeaders, body } : notFound(path);
}

async function read(name: string): Promise<Buffer | undefined> {
  try {
    return await readFile(join(folder(), name));
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function notFound(path: string): HttpResult {
  return {
    status: 404,
    headers: commonHeaders,
    body:
      describeMissingInstallation() ??
      (path === '/'
        ? { message: "The console's page is not built", hint: 'Run `npm run build`.' }
        : { message: `There is no ${path}` }),
  };
}

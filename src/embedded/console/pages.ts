import { readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { systemCode } from '../../support/errors.ts';
import type { HttpAnswer, HttpRequest } from '../../support/http-server.ts';
import { packageRoot } from '../../support/package-root.ts';
import { missingInstallation } from './installation.ts';
import { commonHeaders } from './rules.ts';

/** The output of the build for src/console/. */
const folder = () => join(packageRoot(), 'dist', 'console');

/** The content types by file extension. */
const types: Readonly<Record<string, string>> = {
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
export async function page({ path, headers }: HttpRequest, policy: string): Promise<HttpAnswer> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const type = types[extname(name)];
  if (type === undefined || !/^[\w-]+(?:[./][\w-]+)*$/.test(name)) return missing(path);
  const own = {
    ...commonHeaders,
    'Content-Type': type,
    'Content-Security-Policy': policy,
    'Cache-Control': name.startsWith('assets/') ? 'public, max-age=31536000, immutable' : 'no-cache',
    Vary: 'Accept-Encoding',
  };
  const compressed = /\bbr\b/.test(String(headers['accept-encoding'])) ? await read(`${name}.br`) : undefined;
  if (compressed) return { status: 200, headers: { ...own, 'Content-Encoding': 'br' }, body: compressed };
  const body = await read(name);
  if (body) return { status: 200, headers: own, body };
  const substitute = await substituteFor(name);
  return substitute
    ? { status: 200, headers: { ...own, 'Cache-Control': 'no-store' }, body: substitute }
    : missing(path);
}

/**
 * A page that was opened before an upgrade requests assets that this build doesn't have. It gets a script that reloads
 * the page, and empty styles, without which the page of release b77af15 wouldn't run that script.
 */
async function substituteFor(name: string): Promise<Buffer | undefined> {
  if (!/^assets\/.*\.(js|css)$/.test(name)) return undefined;
  const script = await read('reload.js');
  return script && name.endsWith('.css') ? Buffer.alloc(0) : script;
}

async function read(name: string): Promise<Buffer | undefined> {
  try {
    return await readFile(join(folder(), name));
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function missing(path: string): HttpAnswer {
  return {
    status: 404,
    headers: commonHeaders,
    body:
      missingInstallation() ??
      (path === '/'
        ? { message: "The console's page is not built", hint: 'Run `npm run build`.' }
        : { message: `There is no ${path}` }),
  };
}

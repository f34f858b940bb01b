import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { listTreeSync } from '#support/files/list-tree';

/**
 * Lists the files that a Linux distribution's Node.js reads from fixed paths. Official builds have all of this in the
 * binary.
 * @param defines the macros that it was compiled with
 * @param libraries the paths of its shared libraries
 */
export function nodeDataFiles(defines: readonly string[], libraries: readonly string[]): string[] {
  const builtins = defines.flatMap((define) => /^NODE_SHARED_BUILTIN_\w+_PATH=(\/.+)$/.exec(define)?.[1] ?? []);
  const crypto = [...new Set(libraries)].filter((path) => basename(path).startsWith('libcrypto.so'));
  return [...builtins.flatMap(withCompanions), ...crypto.flatMap(trustStoreOf)].filter(isFile);
}

/** A built-in module outside of the program, and the WebAssembly in or below its folder, which undici loads later. */
function withCompanions(builtin: string): string[] {
  const folder = dirname(builtin);
  if (!existsSync(folder)) return [];
  const names = listTreeSync(folder).map(({ path }) => path);
  return [builtin, ...names.filter((name) => /wasm(\.js)?$/.test(name)).map((name) => join(folder, name))];
}

/** The file with the certificates that a shared OpenSSL trusts, in the folder that it was built for. */
function trustStoreOf(libcrypto: string): string[] {
  const folder = /OPENSSLDIR: "(\/[^"\0]*)"/.exec(readFileSync(libcrypto, 'latin1'))?.[1];
  return folder === undefined ? [] : [join(folder, 'cert.pem')];
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/**
 * Replaces the record of what programs rely on: `node test/released/record-interface.mjs CLONE`, where CLONE is
 * a built clone of devcluster at the release's commit. test/fixtures/interface/README.md describes the files.
 */
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { surfaceOf } from '../../scripts/release/surface.mjs';
import { declarationsOf } from './declarations.mjs';
import { shapesOfOutputs } from './outputs.mjs';

const clone = resolve(process.argv[2] ?? '.');
const commit = execFileSync('git', ['-C', clone, 'rev-parse', '--short=7', 'HEAD'], { encoding: 'utf8' }).trim();
const currentBin = fileURLToPath(new URL('../../bin/devcluster.js', import.meta.url));
const target = fileURLToPath(new URL('../fixtures/interface', import.meta.url));

writeFileSync(join(target, 'declarations.d.ts'), declarationsOf(clone, commit));
writeFileSync(join(target, 'entries.ts'), programForEntries());
writeFileSync(join(target, 'outputs.json'), formatOutputs(await recordOutputs()));
writeFileSync(join(target, 'surface.json'), formatSurface(await surfaceOf(clone)));

/** A program that uses each entry point of today's sources as the release has declared it. */
function programForEntries() {
  const { exports } = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8'));
  const entries = Object.values(exports).flatMap(({ types }) => /dist\/types\/(.*)\.d\.ts$/.exec(types)?.[1] ?? []);
  return [
    `// Compiles as long as the library can be used as ${commit} has declared it.`,
    ...entries.map((entry, i) => `import * as entry${i} from 'published/${entry}';`),
    `import type { AsUsed } from '../../released/as-used.ts';\n`,
    ...entries.map((entry, i) => `entry${i} satisfies AsUsed<typeof import('${commit}/${entry}')>;`),
    '',
  ].join('\n');
}

async function recordOutputs() {
  const folder = mkdtempSync(join(tmpdir(), 'released-'));
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    XDG_STATE_HOME: join(folder, 'state'),
    DEVCLUSTER_NAME: 'released',
    DEVCLUSTER_RUNTIME: 'process',
  };
  const run = (args, input = '') =>
    new Promise((done) => {
      const argv = [join(clone, 'bin/devcluster.js'), ...args];
      const child = execFile(process.execPath, argv, { cwd: folder, env }, (error, stdout) =>
        done({ code: error?.code ?? 0, stdout }),
      );
      child.stdin.on('error', () => {}).end(input);
    });
  try {
    return Object.entries(await shapesOfOutputs({ folder, run }));
  } finally {
    // Releases up to 0.15.0 lack --delete-data, so this version removes the cluster.
    execFileSync(process.execPath, [currentBin, 'down', '--delete-data'], { cwd: folder, env });
    rmSync(folder, { recursive: true, force: true });
  }
}

function formatOutputs(shapes) {
  return `{\n${shapes.map(([line, shape]) => `  "${line}": ${JSON.stringify(shape)}`).join(',\n')}\n}\n`;
}

/** Returns JSON with a line for each list. */
function formatSurface(surface) {
  const block = (indent, entries) => `{\n${entries.map((entry) => indent + entry).join(',\n')}\n${indent.slice(2)}}`;
  const lists = (owners) => Object.entries(owners).map(([owner, names]) => `"${owner}": ${JSON.stringify(names)}`);
  const kinds = Object.entries(surface).map(([kind, owners]) => `"${kind}": ${block('    ', lists(owners))}`);
  return `${block('  ', kinds)}\n`;
}

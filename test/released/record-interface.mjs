/**
 * Records what programs for a released version rely on: `node test/released/record-interface.mjs CLONE`, where CLONE is
 * a built clone of devcluster at the release's commit. test/fixtures/released/README.md describes the files.
 */
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { declarationsOf } from './declarations.mjs';
import { shapesOfOutputs } from './outputs.mjs';

const clone = resolve(process.argv[2] ?? '.');
const commit = execFileSync('git', ['-C', clone, 'rev-parse', '--short=7', 'HEAD'], { encoding: 'utf8' }).trim();
const target = fileURLToPath(new URL(`../fixtures/released/${commit}`, import.meta.url));

mkdirSync(target, { recursive: true });
writeFileSync(join(target, 'declarations.d.ts'), declarationsOf(clone, commit));
writeFileSync(join(target, 'entries.ts'), programForEntries());
writeFileSync(join(target, 'outputs.json'), inLines(await recordOutputs()));

/** A program that uses each entry point of today's sources as the release has declared it. */
function programForEntries() {
  const { exports } = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8'));
  const entries = Object.values(exports).flatMap(({ types }) => /dist\/types\/(.*)\.d\.ts$/.exec(types)?.[1] ?? []);
  return [
    `// Compiles as long as the library can be used as ${commit} has declared it.`,
    ...entries.map((entry, i) => `import * as entry${i} from 'published/${entry}';`),
    `import type { AsUsed } from '../../../released/as-used.ts';\n`,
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
    const shapes = Object.entries(await shapesOfOutputs({ folder, run }));
    // The release lacks a command that a later one has added.
    return shapes.filter(([line, shape]) => shape['.error.code']?.[0] !== 'USAGE' || line.endsWith('many'));
  } finally {
    await run(['down', '--yes']);
    rmSync(folder, { recursive: true, force: true });
  }
}

function inLines(shapes) {
  return `{\n${shapes.map(([line, shape]) => `  "${line}": ${JSON.stringify(shape)}`).join(',\n')}\n}\n`;
}

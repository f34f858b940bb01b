// An empty project whose clusters are local processes, for the pages that don't need examples/stack.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { bin, createWorkspace } from '../../integration/workspace.ts';
import { applyExcerpt, type PageOptions } from './page.ts';
import { gitIdentity, type ProjectFolder } from './project.ts';

export interface ProcessProject extends ProjectFolder {
  /** Maps texts of the page to what the test uses instead. */
  standIns: Map<string, string>;
}

export interface ProcessPage extends PageOptions {
  /** Returns why the page can't be followed on this machine, if so. */
  findSkipReason?(): string | undefined;
  /** Creates what the page takes for granted. */
  prepare?(project: ProcessProject): unknown;
  /** Checks the effects that the page describes, but doesn't show. */
  verify?(project: ProcessProject): unknown;
}

/** The project is removed when the test ends. */
export async function createProcessProject(): Promise<ProcessProject> {
  const workspace = await createWorkspace({ env: gitIdentity });
  onTestFinished(() => workspace.close());
  const { folder: home, cluster } = workspace;
  const folder = join(home, 'notes');
  mkdirSync(folder);
  mkdirSync(join(home, 'bin'));
  symlinkSync(bin, join(home, 'bin/devcluster'));
  const environment = { ...workspace.environment, PATH: `${home}/bin:${process.env.PATH}`, no_proxy: '*' };
  const standIns = new Map<string, string>();
  const useStandIns = (text: string) => standIns.entries().reduce((all, [from, to]) => all.replaceAll(from, to), text);
  const runShell = (script: string) =>
    `${execFileSync('sh', ['-c', script], { cwd: folder, env: environment, stdio: 'pipe' })}`;

  function writeFile(path: string, content: string): void {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), useStandIns(content));
  }

  const editFile = (path: string, excerpt: string) =>
    writeFile(path, applyExcerpt(readFileSync(join(folder, path), 'utf8'), excerpt));

  runShell('git init -qb main && git commit -qm Start --allow-empty');
  return { home, folder, cluster, environment, standIns, useStandIns, writeFile, editFile, runShell };
}

import { basename, delimiter, dirname, join, relative, sep } from 'node:path';
import { shellWord } from '../support/shell-word.ts';

export interface Invocation {
  /** The file that was started, from `process.argv[1]`. */
  program: string;
  cwd: string;
  env: Readonly<Record<string, string | undefined>>;
}

/**
 * How to call this devcluster in the current shell: by its name if the shell finds it, by `npx devcluster`, or by its
 * path.
 */
export function commandName({ program, cwd, env }: Invocation): string {
  // npm adds a project's programs to the PATH of what it runs, but not to the user's.
  const path = (env.PATH ?? '').split(delimiter).filter((folder) => !folder.endsWith(join('node_modules', '.bin')));
  if (path.includes(dirname(program))) return basename(program);
  const [project = '', ...installed] = program.split(`${sep}node_modules${sep}`);
  if (installed.length > 0 && (env.npm_command || `${cwd}${sep}`.startsWith(`${project}${sep}`)))
    return 'npx devcluster';
  const near = relative(cwd, program);
  const shown = near.startsWith('..') || !near.includes(sep) ? program : near;
  return /^[\w./@+-]+$/.test(shown) ? shown : shellWord(shown);
}

/**
 * All texts call the program `devcluster`; this adapts the command lines in them, so that they can be copied.
 * @param commands names of the commands
 * @param cluster added with -c, unless the line names one itself
 */
export function commandLinesWith(
  program: string,
  commands: readonly string[],
  cluster?: string,
): (text: string) => string {
  const pattern = new RegExp(`(?<![\\w./-])devcluster(?= (?:\\[|--help|(?:${commands.join('|')})\\b))`, 'g');
  // After `--`, -c belongs to another program.
  const namesCluster = /^(?:(?! -- )[^`\n])* -c /;
  return (text) =>
    text.replace(pattern, (_, at: number) =>
      cluster === undefined || namesCluster.test(text.slice(at)) ? program : `${program} -c ${cluster}`,
    );
}

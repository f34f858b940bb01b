import { basename, delimiter, dirname, join, relative, sep } from 'node:path';
import { joinTemplate, type TemplateTag } from '../support/command-lines.ts';
import { shellLine, shellWord } from '../support/shell-word.ts';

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
 * All texts call the program `devcluster`; this tag adapts the command lines that begin in its literal parts, so that
 * they can be copied. The values between those parts stay as they are.
 * @param commands names of the commands
 * @param cluster added with -c, unless the line names one itself
 * @param target added with --target to those commands, which would otherwise act on another place
 */
export function commandLinesWith(
  program: string,
  commands: readonly string[],
  cluster?: string,
  target?: { name: string; commands: readonly string[] },
): TemplateTag {
  const pattern = new RegExp(`(?<![\\w./-]|npx )devcluster (\\[|--help|(?:${commands.join('|')})(?![\\w-]))`, 'g');
  // After `--`, options belong to another program.
  const namesCluster = /^(?:(?! -- )[^`\n])* -c /;
  const namesPlace = /^(?:(?! -- )[^`\n])* (-c|--target) /;
  return (literals, ...values) => {
    const text = joinTemplate(literals, ...values);
    const withoutValues = joinTemplate(literals, ...values.map((value) => ' '.repeat(`${value}`.length)));
    return text.replace(pattern, (found, command: string, at: number) => {
      if (!withoutValues.startsWith('devcluster', at)) return found;
      const line = text.slice(at);
      const before = cluster === undefined || namesCluster.test(line) ? '' : ` -c ${cluster}`;
      const after =
        target?.commands.includes(command) && !namesPlace.test(line) ? ` --target ${shellLine([target.name])}` : '';
      return `${program}${before} ${command}${after}`;
    });
  };
}

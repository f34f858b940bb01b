// Guesses which files on this machine an app's commands run. It is pure.
import { basename, join, relative, resolve } from 'node:path';
import { folderContains } from '#support/files/links';
import { splitShellCommands } from '#support/text/shell-commands';

/** The fields of an app or a pod that lead to its programs. */
export interface CommandFields {
  cmd?: string | null;
  args?: readonly string[] | null;
  env?: Record<string, unknown>;
  environment?: Record<string, unknown>;
  container?: { volumes?: readonly Mount[] } | null;
  volumes?: { name: string; host?: string }[];
  containers?: {
    exec?: { command: { shell?: string; argv?: string[] } };
    volumeMounts?: { name: string; mountPath: string }[];
  }[];
}

export interface CommandPaths {
  programs: string[];
  /** Whether a command runs a compiler, so that its program is always newer than its task. */
  compiles: boolean;
}

type Mount = { hostPath?: string | undefined; containerPath: string };

/** Returns a script of the package.json in a folder. */
type ScriptReader = (folder: string, name: string) => string | undefined;

const wrapper = /^(exec|env|nohup|npx|busybox|do|then|else|\w+=.*)$/;
const interpreter = /^(node|bun|(ba|da|z)?sh|python[\d.]*|ruby|perl|php|source|\.)$/;
const compiler = /^(tsc|make|mvnw?|gradlew?|esbuild|webpack|g?cc|javac)( |$)|^(go|cargo|npm run|yarn|pnpm) build/;
/** Scripts of package.json may call each other in a circle. */
const maxDepth = 4;

/** A shell's line, or a program with its arguments. */
type Command = string | readonly string[];

/** What the steps of one command share. */
interface Scan {
  found: CommandPaths;
  mounts: readonly Mount[];
  cwd: string;
  depth: number;
  variables: Record<string, unknown>;
  readScript: ScriptReader;
}

/** Tells a program among a command's arguments, as in `java -jar app.jar`, from a database or a log. */
export const isProgramName = (path: string) => /\.([cm]?[jt]sx?|py|rb|php|sh|[jw]ar|dll|wasm)$/.test(path);

export function listCommandPaths(app: CommandFields, readScript: ScriptReader): CommandPaths {
  const found: CommandPaths = { programs: [], compiles: false };
  const variables = { ...app.env, ...app.environment };
  for (const { command, mounts } of listCommands(app)) {
    // An image's working folder is unknown, and is most often the mounted one.
    const cwd = mounts.find((each) => each.hostPath && each.containerPath.startsWith('/'))?.containerPath ?? '/';
    scanCommand({ found, mounts, cwd, depth: 0, variables, readScript }, command);
  }
  return found;
}

function scanCommand(parent: Scan, command: Command): void {
  if (parent.depth > maxDepth) return;
  const scan = { ...parent, depth: parent.depth + 1 };
  const steps = typeof command === 'string' ? splitSteps(command, scan.variables) : [command];
  for (const words of steps) scanStep(scan, words);
}

function scanStep(scan: Scan, words: readonly string[]): void {
  const { found } = scan;
  const locate = (word: string) => toHostPath(resolve(scan.cwd, word), scan.mounts);
  const [program = '', ...args] = words.slice(words.findIndex((word) => !wrapper.test(word)));
  const [name, operands] = [basename(program), args.filter((word) => !word.startsWith('-'))];
  const [first = '', second = ''] = operands;
  found.compiles ||= compiler.test([name, ...args].join(' '));
  if (name === 'cd') scan.cwd = resolve(scan.cwd, first);
  else if (interpreter.test(name) && args[0] === '-c') scanCommand(scan, first);
  else if (['npm', 'yarn', 'pnpm'].includes(name)) {
    const script = first === 'run' ? second : first;
    for (const each of [`pre${script}`, script]) scanCommand(scan, scan.readScript(locate('.'), each) ?? '');
  } else found.programs.push(...selectProgramWords(program, operands).map(locate));
}

/** Selects the words that may be paths of code. Some of them name no file. */
function selectProgramWords(program: string, operands: readonly string[]): string[] {
  const [name, first = ''] = [basename(program), operands[0]];
  return [
    ...(program.includes('/') ? [program] : []),
    ...(interpreter.test(name) ? [first] : []),
    ...(name === 'node' ? [`${first}.js`, `${first}/index.js`] : []),
    ...operands.flatMap((word) => word.split(':')).filter(isProgramName),
  ];
}

function splitSteps(line: string, variables: Scan['variables']): string[][] {
  const expand = (text: string, name: string) => (typeof variables[name] === 'string' ? variables[name] : text);
  return splitShellCommands(line).map((words) => words.map((word) => word.replace(/\$\{?(\w+)\}?/g, expand)));
}

function listCommands(app: CommandFields): { command: Command; mounts: readonly Mount[] }[] {
  if (!app.containers) return [{ command: app.cmd ?? app.args ?? '', mounts: app.container?.volumes ?? [] }];
  return app.containers.map(({ exec, volumeMounts = [] }) => ({
    command: exec?.command.shell ?? exec?.command.argv ?? '',
    mounts: volumeMounts.map(({ name, mountPath }) => ({
      containerPath: mountPath,
      hostPath: app.volumes?.find((volume) => volume.name === name)?.host,
    })),
  }));
}

function toHostPath(path: string, mounts: readonly Mount[]): string {
  const mount = mounts.findLast((each) => each.hostPath && folderContains(resolve('/', each.containerPath), path));
  return mount ? join(mount.hostPath!, relative(resolve('/', mount.containerPath), path)) : path;
}

// Changes a git repository in random ways, as a developer does between deployments.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';

export interface RandomRepository {
  /** Applies the next step, and describes it. */
  applyStep(): string;
}

/** Draws one of the items. */
export type Picker = <T>(items: readonly T[]) => T;

interface Repository {
  folder: string;
  /** The subfolder that the steps change. */
  context: string;
  pick: Picker;
  /** Runs git in the subfolder. */
  git(...args: string[]): string;
}

/** A step returns undefined if the repository's state doesn't allow it. */
type Step = (repository: Repository) => string | undefined;

const fileNames = ['a.txt', 'b.txt', 'run.sh', 'debug.log', 'naïve name.txt', 'src/c.txt', 'src/d.log', 'out/e.txt'];
const linkNames = ['link', 'src/link'];
// The texts are few and equally long, so that earlier states recur and sizes tell nothing.
const texts = ['one\n1\n', 'two\n2\n', 'six\n6\n'];
const ignoreRules = ['', '*.log\n', 'out\n', '*.log\nout\n', 'b.txt\n', '**/*.log\n!debug.log\n'];
const submodule = 'library';

export const gitEnv = {
  PATH: process.env.PATH,
  GIT_CONFIG_GLOBAL: '/dev/null',
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_ALLOW_PROTOCOL: 'file',
  GIT_AUTHOR_NAME: 'Test',
  GIT_AUTHOR_EMAIL: 'test@example.com',
  GIT_COMMITTER_NAME: 'Test',
  GIT_COMMITTER_EMAIL: 'test@example.com',
};

export function createPicker(seed: number): Picker {
  let state = Math.imul(seed, 0x9e3779b1);
  return (items) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return items[Math.floor((state / 2 ** 32) * items.length)]!;
  };
}

/**
 * Makes `folder` a repository, and commits what it already has with some files and an empty submodule in the subfolder
 * `contextName`. The steps only change files of their own there. One step replaces `folder` with a fresh clone.
 */
export function createRandomRepository(folder: string, seed: number, contextName: string): RandomRepository {
  const context = join(folder, contextName);
  const pick = createPicker(seed);
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', context, ...args], { env: gitEnv, encoding: 'utf8', stdio: 'pipe' }).trim();
  const repository = { folder, context, pick, git };
  initialize(repository);
  return {
    applyStep() {
      let description: string | undefined;
      while (description === undefined) description = pick(steps)(repository);
      return description;
    },
  };
}

function initialize({ folder, context, git }: Repository): void {
  write(join(context, 'library.txt'), texts[0]!);
  git('init', '-q', '-b', 'main', folder);
  // The submodule's commit is on a branch of the same repository, so nothing has to exist outside of the folder.
  git('add', 'library.txt');
  const commit = git(
    'commit-tree',
    '-m',
    'Library',
    git('write-tree', `--prefix=${git('rev-parse', '--show-prefix')}`),
  );
  git('branch', submodule, commit);
  git('rm', '-qf', 'library.txt', '--cached');
  fs.rmSync(join(context, 'library.txt'));
  const path = `${git('rev-parse', '--show-prefix')}${submodule}`;
  write(join(folder, '.gitmodules'), `[submodule "${submodule}"]\npath = ${path}\nurl = ${folder}\n`);
  for (const name of ['a.txt', 'run.sh', 'src/c.txt']) write(join(context, name), texts[0]!);
  git('add', '-A', ':/');
  fs.mkdirSync(join(context, submodule));
  git('update-index', '--add', '--cacheinfo', `160000,${commit},${path}`);
  git('commit', '-qm', 'Start');
}

function write(path: string, text: string): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}

const isFilled = ({ context }: Repository) => fs.existsSync(join(context, submodule, '.git'));

/** Makes a step that changes one of the existing files. */
function withFile(change: (path: string, repository: Repository) => string | undefined): Step {
  return (repository) => {
    const name = repository.pick(fileNames);
    const path = join(repository.context, name);
    const description = fs.existsSync(path) ? change(path, repository) : undefined;
    return description && `${name}: ${description}`;
  };
}

/** Makes a step that overwrites one of these files with one of these texts. */
function writeOneOf(names: readonly string[], contents: readonly string[]): Step {
  return ({ context, pick }) => {
    const [name, text] = [pick(names), pick(contents)];
    write(join(context, name), text);
    return `${name}: write ${JSON.stringify(text)}`;
  };
}

const toggleMode = withFile((path) => {
  const mode = fs.statSync(path).mode & 0o100 ? 0o644 : 0o755;
  fs.chmodSync(path, mode);
  return `chmod ${mode.toString(8)}`;
});

const toggleLineEndings = withFile((path, { git }) => {
  git('config', 'core.autocrlf', 'true');
  const text = fs.readFileSync(path, 'utf8');
  const ending = text.includes('\r') ? '\n' : '\r\n';
  fs.writeFileSync(path, text.replace(/\r?\n/g, ending));
  return `end lines with ${JSON.stringify(ending)}, with core.autocrlf`;
});

const rename = withFile((path, { context, pick }) => {
  const name = pick(fileNames);
  if (join(context, name) === path) return undefined;
  fs.mkdirSync(dirname(join(context, name)), { recursive: true });
  fs.renameSync(path, join(context, name));
  return `rename to ${name}`;
});

const remove = withFile((path) => {
  fs.rmSync(path);
  return 'remove';
});

const touch = withFile((path) => {
  fs.writeFileSync(path, fs.readFileSync(path));
  return 'save without a change';
});

const link: Step = ({ context, pick }) => {
  const [name, target] = [pick(linkNames), pick(['a.txt', 'c.txt', 'missing'])];
  const path = join(context, name);
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.rmSync(path, { force: true });
  fs.symlinkSync(target, path);
  return `${name}: link to ${target}`;
};

const toggleFileMode: Step = ({ git, pick }) => {
  const value = pick(['false', 'false', 'true']);
  git('config', 'core.fileMode', value);
  return `git config core.fileMode ${value}`;
};

const stage: Step = ({ git }) => {
  git('add', '-A', '.');
  return 'git add';
};

const commit: Step = ({ git }) => {
  git('add', '-A', '.');
  git('commit', '-q', '--allow-empty', '-m', 'Step');
  return 'git commit';
};

const stash: Step = ({ git }) => {
  git('stash', '-q', '--include-untracked');
  return 'git stash';
};

const unstash: Step = ({ git }) => {
  if (git('stash', 'list') === '') return undefined;
  try {
    git('stash', 'pop', '-q');
    return 'git stash pop';
  } catch {
    git('reset', '-q', '--hard');
    git('stash', 'drop', '-q');
    return 'git stash pop, and git reset --hard after its conflict';
  }
};

const switchBranch: Step = ({ git, pick }) => {
  const name = pick(['main', 'topic', 'fix']);
  git('checkout', '-qf', ...(git('branch', '--list', name) === '' ? ['-b'] : []), name);
  return `git checkout --force ${name}`;
};

const toggleSubmodule: Step = (repository) => {
  const args = isFilled(repository) ? ['deinit', '--force'] : ['update', '--init', '--force'];
  repository.git('submodule', '-q', ...args, submodule);
  return `git submodule ${args.join(' ')}`;
};

const editSubmodule: Step = (repository) =>
  isFilled(repository)
    ? writeOneOf([`${submodule}/library.txt`, `${submodule}/new.txt`], texts)(repository)
    : undefined;

const cloneAgain: Step = ({ folder, git }) => {
  const clone = `${folder}.clone`;
  git('clone', '-q', folder, clone);
  fs.rmSync(folder, { recursive: true });
  fs.renameSync(clone, folder);
  git('branch', submodule, `origin/${submodule}`);
  return 'replace the folder with a fresh clone';
};

const edit = writeOneOf(fileNames, texts);

/** A step that is listed twice is twice as likely. */
const steps: readonly Step[] = [
  ...[edit, edit, edit, touch, remove, rename, link, toggleMode, toggleMode, toggleFileMode],
  ...[toggleLineEndings, toggleLineEndings],
  ...[writeOneOf(['.gitignore'], ignoreRules), writeOneOf(['.dockerignore'], ignoreRules)],
  ...[stage, commit, commit, stash, unstash, switchBranch, toggleSubmodule, editSubmodule, cloneAgain],
];

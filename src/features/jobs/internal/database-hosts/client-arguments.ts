// Parses the arguments of database clients that take their host in a way of their own, or have no database in their
// name. key-values.ts finds `-h` and `--host` of all others, such as psql, mysql and redis-cli.
import { splitShellCommands } from '#support/text/shell-commands';
import { type Address, parseHostList, removeLogin } from './host-list.ts';

/** Selects the arguments that hold hosts. */
type HostSelector = (args: readonly string[]) => string[];

const hostAndDatabase = /^[\w-]+[.:][\w.:-]+\/[\w-]+$/;

/** Matches `-S host`, `-Shost` and `--host=host`. */
function selectOptions(...options: string[]): HostSelector {
  return (args) =>
    args.flatMap((arg, i) => {
      if (options.includes(arg)) return args[i + 1] ?? [];
      const start = options.map((each) => (each.length > 2 ? `${each}=` : each)).find((each) => arg.startsWith(each));
      return start ? arg.slice(start.length) : [];
    });
}

/** Matches `user/password@host/service`. An argument that starts with `@` is a script, and a bare name an alias. */
const selectLogins: HostSelector = (args) =>
  args
    .filter((arg) => arg.indexOf('@') > 0)
    .slice(0, 1)
    .map(removeLogin)
    .filter((address) => /[.:/]/.test(address));
/** Matches `host/name` as the first argument. Without a dot or a port, that could be the path of a script. */
const selectMongoAddress: HostSelector = ([first = '']) => (hostAndDatabase.test(first) ? [first] : []);

const clients: readonly { programs: readonly string[]; select: HostSelector }[] = [
  {
    programs: ['createdb', 'createuser', 'dropdb', 'dropuser', 'pgbench', 'pgcli'],
    select: selectOptions('-h', '--host'),
  },
  { programs: ['mycli', 'myloader', 'sqitch', 'valkey-cli'], select: selectOptions('-h', '--host') },
  { programs: ['bcp', 'sqlcmd'], select: selectOptions('-S') },
  { programs: ['impdp', 'sqlldr', 'sqlplus'], select: selectLogins },
  { programs: ['mongo', 'mongosh'], select: selectMongoAddress },
  { programs: ['cqlsh'], select: (args) => args.slice(0, 1) },
];

const maxQuoteDepth = 2;

export function parseClientArguments(text: string, depth = 0): Address[] {
  return splitShellCommands(text).flatMap((words) => {
    const hosts = clients.flatMap(({ programs, select }) => {
      const position = words.findIndex((word) => programs.includes(word.slice(word.lastIndexOf('/') + 1)));
      return position >= 0 && isProgramPosition(words, position) ? select(words.slice(position + 1)) : [];
    });
    // A word with spaces may be the script of `sh -c`.
    const scripts = depth < maxQuoteDepth ? words.filter((word) => word.includes(' ')) : [];
    return [
      ...hosts.filter((each) => !each.includes('://')).flatMap((each) => parseHostList(each, true)),
      ...scripts.flatMap((script) => parseClientArguments(script, depth + 1)),
    ];
  });
}

/** A client's name may also be an argument, as in `pip install cqlsh requests`. */
function isProgramPosition(words: readonly string[], position: number): boolean {
  return !words.slice(0, position).some((word) => ['add', 'install', 'which'].includes(word));
}

import { basename } from 'node:path';

/**
 * Runs its arguments, passes SIGTERM to every process of the container, and then waits for all of them: once the
 * container's first process ends, the kernel kills the rest. A shell starts background commands with SIGINT and SIGQUIT
 * ignored. bash and GNU's env can reset these; with BusyBox alone, only a program's own handlers receive them.
 */
const script = `env --default-signal true 2>/dev/null && set -- env --default-signal=INT,QUIT "$@"
(trap - INT QUIT; exec "$@") &
exec 2>/dev/null
stopping=
trap 'stopping=1 interrupted=1; kill -TERM -1' TERM
while interrupted=; wait $!; code=$?; [ "$interrupted" ]; do :; done
while [ "$stopping" ] && kill -0 -1; do sleep 0.05 || sleep 1; done
exit $code`;

const shells: ReadonlySet<string> = new Set(['sh', 'ash', 'dash', 'bash']);

/**
 * Wraps a shell's command line so that SIGTERM reaches its children too. Mesos signals a task's whole process tree, and
 * Docker only one process. Other programs stay as they are, since their images may have no shell. The result must only
 * run in a container with its own process ids. Source: CommandExecutor::kill in src/launcher/executor.cpp of Apache Mesos.
 */
export function wrapToSignalTree(line: readonly string[]): readonly string[] {
  const [program = ''] = line;
  return shells.has(basename(program)) ? [program, '-c', script, program, ...line] : line;
}

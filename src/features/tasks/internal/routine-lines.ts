// Recognizes what upstream Mesos writes to a task's stderr while all is well. Apps use glog too, so a line must have the
// level, the source file and the message of one of Mesos' own. Lines that say how a task ended aren't routine. A pod's
// executor has a sandbox of its own, so its lines never reach a task's files.
//
// Sources: src/exec/exec.cpp, src/launcher/{executor,fetcher}.cpp, src/docker/executor.cpp, src/checks and libprocess
// of Apache Mesos.

/** The dates have a year in clusterd. */
const infoLine = /^I(?:\d{4}){1,2} [\d:.]+ +\d+ (\w+\.cpp):\d+\] (.*)$/;

/** The trees follow on lines of their own, between `[ ` and `]`. They have whole commands, which may span lines. */
const processTreesMessage = /^Sent SIGTERM to the following process trees:$/;

/** The messages of each source file. The group `task` must be the id of the task whose file has the line. */
const routineMessages: Readonly<Record<string, readonly RegExp[]>> = {
  'exec.cpp': [/^Version: \d+\.\d+\.\d+$/, /^Executor (re-?)?registered on agent \S+$/, /^Executor asked to shutdown$/],
  'executor.cpp': [
    /^Received (SUBSCRIBED|LAUNCH|ACKNOWLEDGED|KILL|SHUTDOWN) event$/,
    /^(Subscribed|Registered docker|Re-registered docker) executor on \S+$/,
    /^Starting task (?<task>\S+)$/,
    /^Overwriting environment variable '\w+'$/,
    /^Forked command at \d+$/,
    /^Received task health update, healthy: true$/,
    /^Received kill(Task.*)? for task (?<task>\S+)/,
    /^Sending SIGTERM to process tree at pid \d+$/,
    processTreesMessage,
    /^Scheduling escalation to SIGKILL in \S+ from now$/,
  ],
  'process.cpp': [/^Stopped the socket accept loop$/],
  // If a health check fails, a warning repeats its result.
  'checker_process.cpp': [
    /^\w+ health check for task '(?<task>\S+)' returned: \w+$/,
    /^Stopped \w+ health check for task '(?<task>\S+)'$/,
  ],
  'health_checker.cpp': [/^Ignoring failure of \w+ health check for task '(?<task>\S+)': still in grace period$/],
  'fetcher.cpp': [
    /^Fetcher Info: \{/,
    /^Fetching (URI '.*'( from cache)?|'.*' directly into the sandbox directory)$/,
    /^(Downloading resource from|Extracted|Fetched) '.*' (in)?to '\/.*'$/,
    /^Successfully fetched all URIs into '/,
  ],
};

/** The executor copies a check's output to stderr without a mark. The catalog's `pg_isready` prints this each time. */
const catalogCheckOutput = /^127\.0\.0\.1:\d+ - accepting connections$/;

/** Tells whether a line is routine. It must be called once with each line of a file, in order. */
export type RoutineLineMatcher = (line: string) => boolean;

export function createRoutineLineMatcher(taskId: string): RoutineLineMatcher {
  let position: 'outside' | 'before-trees' | 'in-trees' = 'outside';
  return (line) => {
    const [, file, message = ''] = infoLine.exec(line) ?? [];
    // glog cuts a long message, so the executor's next message ends the trees too.
    if (file) {
      position = file === 'executor.cpp' && processTreesMessage.test(message) ? 'before-trees' : 'outside';
      return isRoutineMessage(file, message, taskId);
    }
    const isInTrees = position === 'in-trees' || (position === 'before-trees' && /^\[ *\]?$/.test(line));
    position = isInTrees && !/^\[? *\]$/.test(line) ? 'in-trees' : 'outside';
    return isInTrees || (taskId.startsWith('catalog_') && catalogCheckOutput.test(line));
  };
}

function isRoutineMessage(file: string, message: string, taskId: string): boolean {
  return (routineMessages[file] ?? []).some((pattern) => {
    const match = pattern.exec(message);
    return match !== null && (match.groups?.task ?? taskId) === taskId;
  });
}

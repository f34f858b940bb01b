// What an embedded agent can see of one of its tasks. It only looks when it is asked, and upstream agents have no such routes.
//
// Whoever can deploy can call these routes. So the agent removes stored secrets and escape sequences from what it
// returns. A probe goes only to the task's own address and ports, follows no redirect, and returns no body. The helper
// container that reads a task's sockets is read-only, and has neither mounts nor added privileges.

/**
 * `GET ?task=ID` responds with a {@link TaskInspection}. With `&only=sockets`, it lacks `output`, `program` and
 * `freeDiskMb`. With `&only=output`, it lacks `sockets` and `program`, and so needs no request to Docker.
 */
export const taskInspectionPath = '/devcluster/inspect';

/** `GET ?task=ID&port=PORT&path=PATH` sends a GET to a port of the task, and responds with a {@link TaskProbe}. */
export const taskProbePath = '/devcluster/probe';

/**
 * `GET ?task=ID` responds with the {@link FailureOutput} of a task's end. With the fields of a {@link FailurePeriod} as
 * further parameters, it responds with that of the period.
 */
export const failureOutputPath = '/devcluster/failure-output';

/** The time in which a request or a check has failed, in milliseconds since 1970. */
export interface FailurePeriod {
  from: number;
  to: number;
  /** When the task began to serve another request that has failed. Later lines are that one's. */
  before?: number | undefined;
}

export function formatPeriodQuery(period: FailurePeriod | undefined): Record<string, string> {
  const times = Object.entries(period ?? {}).filter(([, time]) => time !== undefined);
  return Object.fromEntries(times.map(([name, time]) => [name, String(time)]));
}

export interface FailureOutput {
  /**
   * What the task wrote at that time to the stream that has its error. The list is empty if it wrote no error, and absent if
   * the agent doesn't know when the lines were written.
   */
  lines?: readonly string[];
}

/** `GET` responds with a {@link MemoryExcess} for each executor whose processes would be killed for their memory in production. */
export const memoryExcessPath = '/devcluster/memory';

export interface MemoryExcess {
  /** The executor's first running task. A pod's containers share their limit. */
  taskId: string;
  /** The resident memory of all its processes, in megabytes. */
  usedMb: number;
}

/** A field is absent if the agent can't know it. Texts are free of secrets and control characters. */
export interface TaskInspection {
  isRunning: boolean;
  /** In milliseconds since 1970, as is `endedAt`. */
  startedAt?: number;
  endedAt?: number;
  /** Whose `localhost` the task has: that of its own container or pod, of its node's container, or of the host machine. */
  network: 'own' | 'node' | 'machine';
  /** The IP addresses that only this task or its pod had. */
  addresses?: readonly string[];
  /** The TCP sockets on which the task's own processes listen. Of an ended task, they are those that were seen last. */
  sockets?: readonly ListeningSocket[];
  /** The last lines of both streams, without those that the agent wrote. */
  output?: { stdout: readonly string[]; stderr: readonly string[] };
  program?: TaskProgram;
  /** Whether the kernel has killed one of the task's processes at its memory limit. */
  wasOutOfMemory?: boolean;
  /** The megabytes that are free on the disk with the agent's sandboxes and volumes. */
  freeDiskMb?: number;
  /** The names of the processes that still ran when the task's command had ended. */
  backgroundProcesses?: readonly string[];
  /** Why parts of the inspection have failed. */
  failures?: readonly string[];
}

export interface ListeningSocket {
  /** Such as `0.0.0.0`, `127.0.0.1`, `::` or `::1`. An IPv4-mapped address is written as IPv4. */
  address: string;
  port: number;
}

/** How the task's program was started. */
export interface TaskProgram {
  /** The command line that resulted from the definition and the image. */
  argv: readonly string[];
  /** The image's ENTRYPOINT, even if `argv` doesn't use it. */
  entrypoint?: readonly string[];
  /** The file that `argv`, or its simple shell command, executes. It is only examined for a task that has failed. */
  file?: ProgramFile;
}

export interface ProgramFile {
  /** The path or name as the command has it. */
  path: string;
  /** `text` is a file that is neither a binary nor begins with `#!`. */
  type: 'missing' | 'folder' | 'script' | 'text' | 'binary';
  isExecutable?: boolean;
  /** Whether a script's first line ends with CR LF. */
  hasCrlf?: boolean;
  hasByteOrderMark?: boolean;
  /** The interpreter of a script, or the dynamic loader of a binary, if it doesn't exist where the task runs. */
  missingInterpreter?: string;
  /** The architectures of a binary and of the node, such as `arm64` and `amd64`, if they differ. */
  architectures?: { file: string; node: string };
}

export interface TaskProbe {
  /** The HTTP status, if the task has responded. */
  status?: number;
  /** Whether the connection was refused. */
  isRefused?: boolean;
}

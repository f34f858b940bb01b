/** `GET ?task=ID` responds with the {@link OutputTimes} of an embedded agent's task. */
export const outputTimesPath = '/devcluster/output-times';

/** Says that a file had this many bytes at a time, in milliseconds since 1970. */
export type SizeMark = readonly [size: number, at: number];

/** How a task's output has grown, oldest first. The lists are empty if the agent was restarted while the task ran. */
export type OutputTimes = Record<'stdout' | 'stderr', readonly SizeMark[]>;

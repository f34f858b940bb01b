// Phrases that one of devcluster's processes writes into a free text, and another process looks for. They are used where
// a protocol has no field for the fact. Such texts are also stored, as in logs and task statuses, so a marker never changes.

/** Parts of the message in a task's last status, as the embedded agent writes it. */
export const statusMarkers = {
  outOfMemory: ': it used more memory than its limit',
  tooLong: 'too long for the system',
  needsImage: 'needs the image',
  /** templates/docker/agent-docker.sh writes this one too. */
  needsBuild: 'a built image is never pulled',
  /** templates/docker/agent-docker-isolation.sh writes this one to the task's stderr. */
  isolated: 'which an isolated cluster forbids',
} as const;

/** A part of the reason for which an embedded service exits if it rejects its stored data. */
export const rejectedDataMarker = 'Nothing was changed';

/** Parts of the notes that the embedded agent writes to a task's stderr. */
export const noteMarkers = {
  checkStatus: 'got HTTP status',
  checkExit: 'exited with',
  missingProgram: 'no such program',
  missingSeccompProfile: 'The seccomp profile',
  unreadableOutput: "The output of the container can't be read",
} as const;

/** Parts of the lines that a node host logs when it crashes. */
export const crashMarkers = {
  error: 'unhandled error',
  rejection: 'unhandled rejection',
  failedStart: 'the node could not be started',
  restart: 'restarting the node',
} as const;

/** The words before the exit code, in the reason why a service or a node has ended. */
export const exitCodeMarker = 'ended with code';

/** The embedded Marathon's messages for a request that it hasn't processed, since it doesn't lead. */
export const notLeadingMarkers = {
  starting: 'This instance is starting',
  abdicated: 'This instance does not lead any more',
} as const;

/** The error of templates/docker/agent-docker.sh in an upstream agent's image without Docker's client. */
export const missingDockerMarker = 'there is no docker command in this image';

// Phrases that one of devcluster's processes writes into a free text, and another process looks for. They are used where
// a protocol has no field for the fact. The two processes may be of different releases, so a marker never changes.

/** Parts of the message in a task's last status, as the embedded agent writes it. */
export const statusMarkers = {
  outOfMemory: ': it used more memory than its limit',
  tooLong: 'too long for the system',
  needsImage: 'needs the image',
} as const;

/** A part of the reason for which an embedded service exits if it rejects its stored data. */
export const rejectedDataMarker = 'Nothing was changed';

/** A part of the line that a node host logs after a crash, whether or not it restarts. */
export const restartMarker = 'restarting the node';

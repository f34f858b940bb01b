export interface StoredStrictMode {
  /** Whether the cluster's Marathon was started in strict mode. */
  isMarathonStrict: boolean;
  /** Whether commands are strict unless the user chooses otherwise. */
  areCommandsStrict: boolean;
}

/**
 * A record of 0.13.0 or earlier may lack `strict`. The default then applies to the commands, although that cluster's
 * Marathon is lenient until the next `up`.
 */
export function readStrictMode(stored: boolean | undefined, byDefault: boolean): StoredStrictMode {
  return { isMarathonStrict: stored ?? false, areCommandsStrict: stored ?? byDefault };
}

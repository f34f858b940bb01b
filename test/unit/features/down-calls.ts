// Ways to call `down`, as `decideDown` is told of them.
import type { DownCall } from '../../../src/features/down/types.ts';

export const inScript: DownCall = {
  target: 'own',
  keepsData: false,
  isConfirmed: false,
  isQuiet: false,
  isInCi: false,
  isWatched: false,
  showsResult: false,
};

export const inTerminal: DownCall = { ...inScript, isWatched: true, showsResult: true };

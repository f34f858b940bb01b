// The mark and the colour of each state of an app.

import type { AppState } from '../../features/app-state/state.ts';

interface StateStyle {
  mark: string;
  color: 'red' | 'yellow' | 'green' | 'dim';
  /** If not all apps fit, those with the lowest rank are listed. Apps without a rank need no attention. */
  rank?: number;
}

const broken: StateStyle = { mark: '✖', color: 'red', rank: 1 };
const doubtful: StateStyle = { mark: '!', color: 'yellow', rank: 2 };
const pending: StateStyle = { mark: '…', color: 'yellow', rank: 3 };
const idle: StateStyle = { mark: '·', color: 'dim' };

export const stateStyles: Record<AppState, StateStyle> = {
  crashing: broken,
  unhealthy: broken,
  outdated: broken,
  failed: broken,
  degraded: doubtful,
  waiting: doubtful,
  unknown: doubtful,
  deploying: pending,
  starting: pending,
  running: { mark: '✔', color: 'green' },
  intercepted: idle,
  finished: idle,
  stopped: idle,
};

import * as fc from 'fast-check';
import { deploying, removing, restarting, scaling } from './apps.ts';
import { addingEntry, removingEntry } from './catalog.ts';
import { correctingGroup, deployingGroup, removingGroup, rollBackGroup } from './groups.ts';
import { intercepting } from './interceptions.ts';
import { runningJob } from './jobs.ts';
import {
  enlarging,
  interrupting,
  looking,
  losing,
  meeting,
  repairing,
  stopping,
  stoppingAndStarting,
} from './nodes.ts';
import { deployingDataPod, deployingPod, removingDataPod, removingPod, scalingPod } from './pods.ts';
import { rollingBack } from './rollbacks.ts';

/** Everything that a user may do at any time; what is here twice happens twice as often. */
export const steps = [
  deploying,
  rollingBack,
  scaling,
  restarting,
  removing,
  deployingGroup,
  correctingGroup,
  removingGroup,
  deployingPod,
  scalingPod,
  removingPod,
  addingEntry,
  removingEntry,
  runningJob,
  losing,
  losing,
  losing,
  meeting,
  meeting,
  repairing,
  repairing,
  enlarging,
  interrupting,
  stopping,
  looking,
];

/** Steps that take too long for the short days. */
export const slowSteps = [
  intercepting,
  intercepting,
  intercepting,
  stoppingAndStarting,
  stoppingAndStarting,
  stoppingAndStarting,
  fc.constant(deployingDataPod),
  fc.constant(removingDataPod),
  fc.constantFrom(rollBackGroup('breaks one app'), rollBackGroup('breaks one app and removes the other')),
];

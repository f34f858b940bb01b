import type { Deployed } from '../../deployments/run-deployment.ts';

/** Describes the deployments of a file's apps as the one deployment that scripts expect. It has the id of the last. */
export function mergeOutcomes(outcomes: readonly Deployed[]): Deployed {
  const ended = outcomes.filter((outcome) => 'state' in outcome);
  if (ended.length < outcomes.length) return outcomes.findLast((outcome) => !('state' in outcome))!;
  const removed = ended.flatMap((outcome) => outcome.removed ?? []);
  return {
    ...(ended.find(({ state }) => state === 'failed') ?? ended.at(-1)!),
    apps: [...new Set(ended.flatMap(({ apps }) => apps))],
    seconds: Math.max(...ended.map(({ seconds }) => seconds)),
    ...(removed.length > 0 && { removed }),
  };
}

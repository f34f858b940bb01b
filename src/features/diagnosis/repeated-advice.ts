// Keeps a message about several apps from giving the same advice more than once.

import { type BlockedName, describeBlockedLookups, describeBlockedNames } from './blocked.ts';
import type { Observation } from './observation.ts';

/** A diagnosis or an incident. */
interface Explanation {
  app: string;
  sentence: string;
  observations?: readonly Observation[];
  blocked?: readonly BlockedName[];
}

/**
 * Leaves each advice with its first app. Later apps refer to that one.
 * @param above what the message has before these explanations
 */
export function withoutRepeatedAdvice<T extends Explanation>(
  explanations: readonly T[],
  above: readonly Explanation[] = [],
): T[] {
  const owners = new Map<string, string>();
  for (const each of above) shortenAdvice(each, owners);
  return explanations.map((each) => shortenAdvice(each, owners));
}

/** @param owners has the first app of each advice, and receives this app's new advice */
function shortenAdvice<T extends Explanation>(explanation: T, owners: Map<string, string>): T {
  const { app, sentence, observations, blocked } = explanation;
  const findEarlierOwner = (advice: string) => {
    const owner = owners.get(advice);
    if (owner === undefined) owners.set(advice, app);
    return owner;
  };
  const shortenRemedy = (observation: Observation): Observation => {
    const field = observation.remedy ? 'remedy' : 'conditionalRemedy';
    const owner = observation[field] && findEarlierOwner(observation[field]);
    return owner ? { ...observation, [field]: owner === app ? undefined : `As for ${owner}.` } : observation;
  };
  const shortenSentence = (names: readonly BlockedName[]) => {
    const advice = describeBlockedLookups(names);
    return findEarlierOwner(advice) ? sentence.replace(advice, () => describeBlockedNames(names)) : sentence;
  };
  return {
    ...explanation,
    ...(blocked && { sentence: shortenSentence(blocked) }),
    ...(observations && { observations: observations.map(shortenRemedy) }),
  };
}

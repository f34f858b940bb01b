// Inspects tasks again whose inspection didn't finish when their incident was reported.

import type { Incident } from '../types.ts';
import { maxInspections } from './inspect-incidents.ts';

export interface LateExplainer {
  /** Remembers an incident as it was reported, if its inspection was incomplete. */
  add(incident: Incident): void;
  /** Makes one attempt for the incidents that have waited longest, unless an attempt is under way. */
  retry(): Promise<void>;
}

export interface LateExplainerDependencies {
  /** Collects the incidents, and inspects those with these ids. The result is undefined if they can't be read. */
  inspect(ids: ReadonlySet<string>): Promise<readonly Incident[] | undefined>;
  /** Is given an incident with its new observations, or one that is still incomplete after the last attempt. */
  onExplained(incident: Incident): void;
}

interface PendingIncident {
  reported: Incident;
  attempts: number;
}

const maxAttempts = 3;

export function createLateExplainer({ inspect, onExplained }: LateExplainerDependencies): LateExplainer {
  const pending = new Map<string, PendingIncident>();
  let isInspecting = false;
  const finishAttempt = ({ reported, attempts }: PendingIncident, current: Incident): void => {
    const explanation = selectNewFindings(reported, current);
    if (explanation) onExplained(explanation);
    if (explanation || !current.isInspectionIncomplete) return;
    if (attempts + 1 < maxAttempts) pending.set(reported.id, { reported, attempts: attempts + 1 });
    else onExplained({ ...current, observations: [] });
  };
  return {
    add(incident) {
      if (incident.isInspectionIncomplete) pending.set(incident.id, { reported: incident, attempts: 0 });
    },
    async retry() {
      if (isInspecting || pending.size === 0) return;
      const batch = [...pending.values()].slice(0, maxInspections);
      isInspecting = true;
      const incidents = await inspect(new Set(batch.map(({ reported }) => reported.id))).finally(() => {
        isInspecting = false;
      });
      for (const each of batch) {
        pending.delete(each.reported.id);
        // An incident is gone once its app has a new version.
        const current = incidents ? incidents.find(({ id }) => id === each.reported.id) : each.reported;
        if (current) finishAttempt(each, current);
      }
    },
  };
}

/** @returns the incident without the observations that were reported, or undefined if it has nothing new */
function selectNewFindings(reported: Incident, current: Incident): Incident | undefined {
  const { isInspectionIncomplete: _, observations: all = [], ...incident } = current;
  const observations = all.filter(({ rule }) => !reported.observations?.some((each) => each.rule === rule));
  // Marathon fetches a crash's error itself, and may have got it late too.
  const hasNewLine = 'line' in current && !('line' in reported);
  return observations.length > 0 || hasNewLine ? { ...incident, observations } : undefined;
}

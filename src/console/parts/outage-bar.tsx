import { connection } from '../data/live.ts';
import { cluster } from '../data/store.ts';
import { outageOf } from '../model/cluster.ts';
import { Sentence } from './sentence.tsx';

/** Says on every page which nodes are down, and what to do. */
export function OutageBar() {
  const { console: server, cutOff } = connection.value;
  // The last known state of the nodes may be wrong by now.
  if (server === 'lost' || cutOff) return null;
  const outage = cluster.value && outageOf(cluster.value);
  if (!outage) return null;
  return (
    <section class="outage-bar" aria-label="Outage" aria-live="polite">
      {outage.message}. <Sentence text={outage.hint} />
    </section>
  );
}

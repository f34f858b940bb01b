import { isMarathonUnavailable } from '../data/live.ts';

/** A placeholder for data that is loading. It only becomes visible after a short delay. */
export function Loading({ what = '' }: { what?: string }) {
  return (
    <p class="empty loading" role="status">
      Loading{what && ` ${what}`}…
    </p>
  );
}

/** A placeholder for data from Marathon. If Marathon is unavailable, the bars above the page say why. */
export function LoadingFromMarathon({ what }: { what: string }) {
  if (!isMarathonUnavailable.value) return <Loading what={what} />;
  return (
    <div class="empty" role="status">
      <h1>Waiting for Marathon</h1>
      <p>The console can’t show {what} until Marathon is available.</p>
    </div>
  );
}

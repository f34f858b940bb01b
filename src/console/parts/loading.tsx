import { isMarathonUnavailable } from '../data/live.ts';

/** Stands in for what is on its way. It appears only if that takes a moment. */
export function Loading({ what = '' }: { what?: string }) {
  return (
    <p class="empty loading" role="status">
      Loading{what && ` ${what}`}…
    </p>
  );
}

/** The same for what comes from Marathon. The bars above the page say why that is unavailable. */
export function LoadingFromMarathon({ what }: { what: string }) {
  if (!isMarathonUnavailable.value) return <Loading what={what} />;
  return (
    <div class="empty" role="status">
      <h1>Waiting for Marathon</h1>
      <p>The console can’t show {what} until Marathon is available.</p>
    </div>
  );
}

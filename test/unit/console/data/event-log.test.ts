import { expect, it, onTestFinished } from 'vitest';
import { events, logEvent } from '../../../../src/console/data/event-log.ts';

it('publishes a burst of events at once, and keeps the newest', async () => {
  const lastEvents: unknown[] = [];
  onTestFinished(events.subscribe((all) => lastEvents.push(all.at(-1)?.event)));
  for (let i = 1; i <= 2500; i++) logEvent('marathon', 'status_update_event', i);
  await expect.poll(() => events.value.length).toBe(2000);
  expect(lastEvents).toEqual([undefined, 2500]);
});

import { signal } from '@preact/signals';

/** The style sheets use the same width. */
const narrowWindow = matchMedia('(max-width: 42rem)');

/** Whether the window is as narrow as a phone's. */
export const isNarrow = signal(narrowWindow.matches);
narrowWindow.addEventListener('change', ({ matches }) => {
  isNarrow.value = matches;
});

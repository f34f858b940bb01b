// The entry point of the console's page, a Preact app. data/ talks to the console's server and keeps the state in
// signals, model/ has pure functions over that state, and the other folders have the components.

import { render } from 'preact';
import { followIncidents } from './data/incidents.ts';
import '@xterm/xterm/css/xterm.css';
import './styles/tokens.css';
import './styles/base.css';
import './styles/controls.css';
import './styles/layout.css';
import { markStale, restoreMovedState, subscribeToEvents } from './data/live.ts';
import { Frame } from './frame.tsx';

/** Reloads the style sheet once a second until it has arrived. */
function retryStyleSheet(): void {
  const link = document.querySelector<HTMLLinkElement>('link[rel=stylesheet]');
  // A sheet that failed to load still exists, but is empty. So test for a variable that the style sheet defines.
  if (!link || getComputedStyle(link).getPropertyValue('--page') !== '') return;
  const next = link.cloneNode() as HTMLLinkElement;
  next.onerror = () => setTimeout(retryStyleSheet, 1000);
  link.replaceWith(next);
}

retryStyleSheet();
restoreMovedState();
subscribeToEvents();
followIncidents();
markStale({ ids: 'all', deployments: true });
const box = document.getElementById('console') as HTMLElement;
box.replaceChildren();
render(<Frame />, box);

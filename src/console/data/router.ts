// The page's router. The route and the query are in the URL's fragment, and are mirrored in signals.
import { signal } from '@preact/signals';
import { formatQuery, formatRoute, parseQuery, parseRoute, type Query, type Route } from '../model/routes.ts';

// After a move from another node's console, the URL is `#route#state`. Remove the state from the address bar.
const [, routeFragment = '', encodedState] = location.hash.split('#');
if (encodedState !== undefined) history.replaceState(null, '', `#${routeFragment}`);
// Mark this entry of the history as visited; see the listener for `hashchange`.
history.replaceState('seen', '');
/** The state that the page has brought from another node's console, after a second `#` in the URL. */
export const movedState = encodedState === undefined ? undefined : decodeURIComponent(encodedState);

export const route = signal<Route>(parseRoute(location.hash));
/** What is searched for and filtered by on the page, so that a link or a reload shows the same. */
export const query = signal<Query>(parseQuery(location.hash));

/** Changes of the URL are debounced, since browsers limit their rate. */
const debounceMs = 300;
let urlUpdateTimer: ReturnType<typeof setTimeout> | undefined;

/** How far the pages were scrolled when they were left, by their addresses. */
const scrollPositions = new Map<string, number>();

addEventListener('hashchange', ({ oldURL }) => {
  clearTimeout(urlUpdateTimer);
  const next = parseRoute(location.hash);
  const isSamePage = next.page === route.peek().page;
  route.value = next;
  query.value = parseQuery(location.hash);
  // Every visited entry of the history is marked, so a mark means that the user went back or forward.
  const isBack = history.state === 'seen';
  history.replaceState('seen', '');
  const main = document.querySelector('main');
  if (isSamePage || !main) return;
  // As after following a link: keyboards and screen readers start at the top of the new page.
  scrollPositions.set(oldURL, main.scrollTop);
  main.scrollTo(0, 0);
  main.focus();
  const top = scrollPositions.get(location.href);
  // The new page is rendered by the next frame.
  if (isBack && top) requestAnimationFrame(() => main.scrollTo(0, top));
});

export function navigate(to: Route): void {
  location.hash = formatRoute(to);
}

/** Returns a function that opens a page, unless the user has navigated elsewhere in the meantime. */
export function createGuardedNavigate(): typeof navigate {
  const startRoute = route.peek();
  return (to) => {
    if (route.peek() === startRoute) navigate(to);
  };
}

/** Changes the query without leaving the page; '' removes an entry. */
export function setQuery(changes: Query): void {
  query.value = { ...query.peek(), ...changes };
  clearTimeout(urlUpdateTimer);
  const { hash } = location;
  urlUpdateTimer = setTimeout(() => {
    // The user may have left the page already, since `hashchange` arrives later than the new address.
    if (location.hash !== hash) return;
    history.replaceState(history.state, '', hash.replace(/\?.*$/, '') + formatQuery(query.peek()));
  }, debounceMs);
}

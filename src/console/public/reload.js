// Served instead of a script that this build doesn't have. It reloads the pages of b77af15 and 7d0d0a0, which don't
// notice another build, and hands their drafts over as data/drafts.ts does.

// Later pages reload by themselves when a script fails.
if (document.querySelector('meta[name=drafts]')) throw new Error('This script is from another build');

const drafts = draftsOf7d0d0a0() ?? (await draftsOfB77af15());
if (drafts) {
  // If the browser refuses this, the page stays with its drafts.
  sessionStorage.setItem('drafts', JSON.stringify([...drafts]));
  // Otherwise the browser would ask before it reloads.
  drafts.clear();
}
location.reload();
// The page keeps waiting, since the exports that it expects aren't here.
await new Promise(() => {});

/** That page doesn't export them, but its listener for `beforeunload` reads their size. */
function draftsOf7d0d0a0() {
  const size = Object.getOwnPropertyDescriptor(Map.prototype, 'size');
  const maps = [];
  Object.defineProperty(Map.prototype, 'size', {
    get() {
      maps.push(this);
      return size.get.call(this);
    },
  });
  dispatchEvent(new Event('beforeunload'));
  Object.defineProperty(Map.prototype, 'size', size);
  return maps.find(hasDrafts);
}

/** That page's first script exports them under a minified name. */
async function draftsOfB77af15() {
  const { src } = document.querySelector('script[type=module]');
  return src === import.meta.url ? undefined : Object.values(await import(src)).find(hasDrafts);
}

function hasDrafts(value) {
  return value instanceof Map && [...value.values()].some((draft) => typeof draft?.written === 'string');
}

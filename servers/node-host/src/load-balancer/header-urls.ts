/** Finds the URLs in the headers of a response. */

/**
 * Matches a link's target, the start of its `anchor`, or any other quoted text. Quoted text is matched only to skip it,
 * since a `title` may contain brackets, and a URL in `rel` is a name that clients compare.
 */
const linkPart = /(<\s*)([^<>\s]*)|(;\s*anchor\s*=\s*)("(?:[^"\\]|\\.)*"?|[^\s;,]*)|"(?:[^"\\]|\\.)*"?/gi;

/** Matches the delay and the URL. Browsers accept the URL with or without `url=` and quotes. */
const refreshParts = /^([\d.]+[\s;,]+(?:url\s*=\s*)?['"]?)([^\s'"]*)/i;

type ChangeUrl = (url: string) => string;

/**
 * Applies `change` to each URL in a header, and leaves the rest as it is.
 * @param name the header's name in lower case
 */
export function mapHeaderUrls(name: string, value: string, change: ChangeUrl): string {
  switch (name) {
    case 'location':
    case 'content-location':
    case 'access-control-allow-origin':
      return change(value);
    case 'link':
      return mapLinkUrls(value, change);
    case 'refresh':
      return value.replace(refreshParts, (_, start: string, url: string) => start + change(url));
    default:
      return value;
  }
}

function mapLinkUrls(links: string, change: ChangeUrl): string {
  return links.replace(linkPart, (part, bracket?: string, target = '', anchorName?: string, anchor = '') => {
    if (bracket) return bracket + change(target);
    return anchorName ? anchorName + anchor.replace(/[^"]+/, change) : part;
  });
}

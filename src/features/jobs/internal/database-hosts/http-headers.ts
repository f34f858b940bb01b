// Keeps `curl -H "Host: example.com"` from being read as an option or a key that names a host.

/** A header's colon is followed by text. A host's colon is followed by a port or a variable. */
const anyHeader = /(?<=\s)(?:-H|--header)[ =]?(["']?)[\w-]+:(?=[ a-z*])/gi;
/** These names are never hosts, whatever follows their colon. */
const commonHeader = /(?<=\s)(?:-H|--header)[ =]?(["']?)(?:authorization|(?:x|content)-[\w-]+):/gi;

/** Removes each header's option and name. Its value stays, in case it is a database's URL. */
export function removeHeaderNames(text: string): string {
  // The lowercase `-h` is the host's option in most clients.
  const remove = (match: string, quote: string) => (match.startsWith('-h') ? match : quote);
  return text.replace(anyHeader, remove).replace(commonHeader, remove);
}

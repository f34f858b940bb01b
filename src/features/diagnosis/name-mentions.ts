// Finds a host's name, and the errors of its look-up, in a task's definition and output.

/** Matches the lines in which programs report a name that doesn't resolve. */
export const failedResolution =
  /resol|look ?up|ENOTFOUND|EAI_|unknown ?host|bad address|not known|no such host|host ?name/i;

/** The errors of getaddrinfo(3), which many programs print without the name. */
export const resolverError =
  /Name or service not known|failure in name resolution|Name does not resolve|nodename nor servname/;

/** A short name may also be an ordinary word, so it has to stand in a URL or before a port. */
export function isHostIn(value: string, name: string): boolean {
  return (
    listWords(value).has(name) &&
    (name.includes('.') || [`//${name}`, `@${name}`, `${name}:`].some((each) => value.includes(each)))
  );
}

/** Lists the words of a text in lowercase. A host name is one word. */
export function listWords(text: string): Set<string> {
  return new Set(text.toLowerCase().match(/[\w-]+(?:\.[\w-]+)*/g));
}

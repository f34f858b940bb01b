// Finds what a Dockerfile reads besides its context. Source: docs.docker.com/reference/dockerfile.

/**
 * Lists the images of `FROM`, `COPY --from` and `RUN --mount`.
 * @returns undefined if a name depends on a variable whose value isn't certain, or if `ADD` may download a file
 */
export function listBaseImages(dockerfile: string, args: Readonly<Record<string, unknown>>): string[] | undefined {
  const text = dockerfile.replace(/^[ \t]*#.*$/gm, '').replace(/[\\`][ \t]*[\r\n]+/g, '');
  const findAll = (pattern: RegExp, within = text) => [...within.matchAll(pattern)].map(([, found]) => found!);
  const assignments = findAll(/^\s*(?:ARG|ENV)\s(.*)/gim).join(' ');
  const expandVariable = (variable: string, plain?: string, braced?: string, fallback?: string) => {
    const name = plain ?? braced!;
    const values = new Set(findAll(new RegExp(String.raw`(?:^|\s)${name}=(\S*)`, 'g'), assignments));
    if (Object.hasOwn(args, name)) return String(args[name]);
    return values.size > 1 ? variable : ([...values][0] ?? fallback ?? variable);
  };
  const expand = (word: string) =>
    word.replace(/\$(?:(\w+)|\{(\w+)(?::?-([^}$]*))?\})/g, expandVariable).replace(/["']/g, '');
  const downloads = findAll(/^\s*ADD\s(?!.*--checksum=)(.*)/gim).map(expand);
  const stages = ['scratch', ...findAll(/^\s*FROM\s.*\sAS\s+(\S+)/gim)];
  const images = [...findAll(/^\s*FROM\s+(?:--\S+\s+)*(\S+)/gim), ...findAll(/(?:--|[=,])from=([^\s,]+)/gi)].map(
    expand,
  );
  if (downloads.some((source) => /:\/\/|git@|\$/.test(source)) || images.some((name) => name.includes('$')))
    return undefined;
  // `FROM node AS node` reads an image that is named like a stage.
  const isStage = (name: string) =>
    stages.includes(name) && !text.match(`(?:FROM|from) +${name} +(?:AS|as) +${name}\\s`);
  return [...new Set(images)].filter((name) => !/^\d+$/.test(name) && !isStage(name));
}

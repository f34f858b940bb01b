// Finds the commands in a line of a shell, well enough to guess what it runs. The package `shell-quote` would join the
// commands of two lines, and throws on text that isn't valid shell.

const separator = /^[;&|()\n]/;
const redirection = /^\d?[<>]/;
/** Arguments that were joined without quotes may have an operator in a password, as in `user/pa(ss@host`. */
const wordPart = /'[^']*'|"[^"]*"|\\.|[^\s;&|()<>'"]|[()<>](?=\S{0,128}@)/;
const token = new RegExp(String.raw`\d?[<>]+&?|[;&|()\n]+|(?:${wordPart.source})+`, 'gs');
const quotedText = /'([^']*)'|"([^"]*)"/g;

/** Splits a script into its simple commands, and those into words without their quotes. Redirections are left out. */
export function splitShellCommands(script: string): string[][] {
  const commands: string[][] = [[]];
  const tokens = script.replaceAll('\\\n', ' ').match(token) ?? [];
  for (const [i, text] of tokens.entries()) {
    const isRedirected = redirection.test(text) || redirection.test(tokens[i - 1] ?? '');
    if (separator.test(text)) commands.push([]);
    else if (!isRedirected) commands.at(-1)!.push(text.replace(quotedText, '$1$2'));
  }
  return commands;
}

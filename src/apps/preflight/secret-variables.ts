/** Shells, terminals and devcluster itself set these variables, so they can't hold a secret. */
const reservedVariable =
  /^((OLD)?PWD|HOME|PATH|USER(NAME)?|LOGNAME|SHELL|SHLVL|HOST(NAME)?|E?[UG]ID|PPID|GROUPS|IFS|PS\d|RANDOM|SECONDS|LINES|COLUMNS|LANG(UAGE)?|TERM|TZ|TMP(DIR)?|EDITOR|PAGER|DISPLAY|MAIL|NAME|CI|_|SSH_AUTH_SOCK|(LC|XDG|DEVCLUSTER)_\w+)$/;

/**
 * Names the shell variable from which a secret is read: `shop/db-key` becomes `SHOP_DB_KEY`.
 * @param taken the variables of other secrets
 */
export function nameSecretVariable(secret: string, taken: ReadonlySet<string> = new Set()): string {
  const plain = secret
    .replace(/^\W+/, '')
    .replace(/\W|^(?=\d)/g, '_')
    .toUpperCase();
  const name = plain === '' || reservedVariable.test(plain) ? `SECRET_${plain}` : plain;
  let candidate = name;
  for (let number = 2; taken.has(candidate); number++) candidate = `${name}_${number}`;
  return candidate;
}

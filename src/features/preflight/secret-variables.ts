/** Shells set these variables themselves, so a secret is never read from one. */
const shellVariable =
  /^((OLD)?PWD|HOME|PATH|USER|LOGNAME|SHELL|SHLVL|HOSTNAME|E?UID|PPID|GROUPS|IFS|PS\d|RANDOM|SECONDS|LINES|COLUMNS|TERM|_?)$/;

/** Some systems set these variables, so a secret isn't read from them either. */
const systemVariable =
  /^((USER)?NAME|HOST|E?GID|LANG(UAGE)?|TZ|TMP(DIR)?|EDITOR|PAGER|DISPLAY|MAIL|CI|SSH_AUTH_SOCK|(LC|XDG|DEVCLUSTER)_\w+)$/;

/**
 * Names the shell variable from which a secret is read: `shop/db-key` becomes `SHOP_DB_KEY`.
 * @param taken the variables of other secrets
 */
export function nameSecretVariable(secret: string, taken: ReadonlySet<string> = new Set()): string {
  const plain = secret
    .replace(/^\W+/, '')
    .replace(/\W|^(?=\d)/g, '_')
    .toUpperCase();
  const name = shellVariable.test(plain) || systemVariable.test(plain) ? `SECRET_${plain}` : plain;
  let variable = name;
  for (let number = 2; taken.has(variable); number++) variable = `${name}_${number}`;
  return variable;
}

/** Environment variables, as in `process.env`. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** Whether the variable `CI` is set, as CI services do for their jobs. */
export function isInCi(env: Variables): boolean {
  return !['', '0', 'false'].includes((env.CI ?? '').toLowerCase());
}

/** VS Code's dev containers and Codespaces set these variables. */
export function isInDevContainer(env: Variables): boolean {
  return env.REMOTE_CONTAINERS === 'true' || env.CODESPACES === 'true';
}

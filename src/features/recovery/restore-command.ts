import { adaptCommands } from '#support/command-lines';

/** @param target the app that gets the data */
export function restoreCommand(app: string, id?: string, target = app): string {
  const options = `${id === undefined ? '' : ` --id ${id}`}${target === app ? '' : ` --as ${target}`}`;
  return adaptCommands`\`devcluster trash restore ${app}${options}\``;
}

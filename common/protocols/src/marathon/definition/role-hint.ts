import { chooseDestinationWording, nameSettings } from '#support/wording';

/**
 * Suggests the edit for an app whose role Marathon has rejected, for the commands and the console.
 * @param errors Marathon's errors, each as `path: message`
 * @param group the app's top-level group, if it is known to have one
 */
export function suggestRoleEdit(errors: string, group: string | undefined): string | undefined {
  const [, role] = /\/role: got ([a-z\d.-]+), expected one of: \[\*/.exec(errors) ?? [];
  if (role)
    return `Only an app in the top-level group /${role} can have that role: "id": "/${role}/db", "role": "${role}". An app without persistent volumes needs no role.`;
  if (!/cannot have the role \*/.test(errors)) return undefined;
  const dcosHint = chooseDestinationWording({
    cluster: ` On a local cluster, \`platform: dcos\` in ${nameSettings()} runs the definition unchanged.`,
    target: '',
  });
  return group
    ? `What keeps data has the role of its top-level group: add "role": "${group}".${dcosHint}`
    : `What keeps data has the role of its top-level group, so it has to be in one: "id": "/data/db", "role": "data".${dcosHint}`;
}

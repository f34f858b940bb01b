// Words the refusal of a job that names outside databases. It only suggests what would let the job run.
import { DevclusterError } from '#support/errors';
import { chooseDeployWording, nameSettings } from '#support/wording';
import { type HostAccess, isolationRemedy } from '../../../config/host-access.ts';
import type { DatabaseUse } from './database-uses.ts';

export interface OutsideDatabase extends DatabaseUse {
  access: Exclude<HostAccess, 'local' | 'refused'>;
  /** Whether the name would lead into the cluster if the job resolved it through the embedded Mesos-DNS. */
  isUsuallyLocal: boolean;
}

const reasons: Record<OutsideDatabase['access'], string> = {
  open: 'which is outside the cluster',
  listed: 'which network.allowed opens',
  'by-address': 'which may resolve to an address in network.allowed',
  'by-name': 'which may have the same address as a name in network.allowed',
};

export function describeOutsideDatabase({ name, host, isSecret, access, isUsuallyLocal }: OutsideDatabase): string {
  const reason = isUsuallyLocal
    ? "which may resolve outside, since the job doesn't ask the embedded Mesos-DNS for it"
    : reasons[access];
  return `${name} names ${isSecret ? 'a secret host' : host}, ${reason}`;
}

/** The word itself is left out: since nothing says what it is, it could be a secret that isn't declared as one. */
export function describeGuessedHosts(subject: string, guesses: readonly DatabaseUse[]): string {
  const names = [...new Set(guesses.map(({ name }) => name))].join(', ');
  return `${names}: a word looks like a host outside this machine. If a database server runs there, ${subject} could change its data.`;
}

export function describeGuessedDatabases(app: string, guesses: readonly DatabaseUse[]): string {
  const advice = "If not, add that word to `allow` in the app's item of `prepare`.";
  return `${describeGuessedHosts(`a job of ${app}`, guesses)} ${advice}`;
}

/** @param consent says how to run the job all the same */
export function createOutsideDatabaseError(
  app: string,
  databases: readonly OutsideDatabase[],
  consent: string,
): DevclusterError {
  const message = `A job of ${app} isn't run, since it could change a database outside this machine:`;
  return createRefusal(app, message, databases, [...listRemedies(app, databases), consent]);
}

export function createLocalCommandError(app: string, databases: readonly OutsideDatabase[]): DevclusterError {
  const message = `${app} isn't intercepted, since your command could change a database outside this machine:`;
  const variable = databases.find(({ origin }) => origin === 'env')?.name ?? 'NAME';
  return createRefusal(app, message, databases, [
    'Isolation applies only to tasks, not to a command on this machine.',
    `Point the app at a local database with a patch or an alias, or start the command with \`env ${variable}=…\`.`,
    '--yes intercepts the app all the same.',
  ]);
}

function createRefusal(
  app: string,
  message: string,
  databases: readonly OutsideDatabase[],
  hints: readonly string[],
): DevclusterError {
  const sentences = new Set(databases.map(describeOutsideDatabase));
  return new DevclusterError('conflict', 'OUTSIDE_DATABASE', [message, ...sentences].join('\n  '), {
    hint: hints.join('\n'),
    details: { app },
  });
}

/** Shows the line for `prepare`. It repeats the entries that the item has, so that it can replace the item's line. */
export function describeAllowing(
  app: string,
  databases: readonly Pick<DatabaseUse, 'allowEntry' | 'isSecret'>[],
  allow: readonly string[],
  condition = "it isn't a database, or the job may change it",
): string {
  const entries = new Set([...allow, ...databases.map(({ allowEntry }) => allowEntry)]);
  const note = databases.some(({ isSecret }) => isSecret) ? " A secret's name stands for any host in it." : '';
  return [
    `If ${condition}, add this line to each item of \`prepare\` for ${app}.${note}`,
    `  allow: [${[...entries].map(quoteYaml).join(', ')}]`,
  ].join('\n');
}

function listRemedies(app: string, databases: readonly OutsideDatabase[]): string[] {
  const listNames = (origin: DatabaseUse['origin']) => [
    ...new Set(databases.filter((each) => each.origin === origin).map(({ name }) => name)),
  ];
  const variables = listNames('env');
  const patch = [
    `${chooseDeployWording({ deploy: 'Deploy the app with', save: 'Save' })} this patch in ${nameSettings()}:`,
    '  patches:',
    `    - app: ${app}`,
    '      set:',
    ...variables.map((name) => `        ${quoteYaml(`env.${name}`)}: <the local address>`),
  ];
  return [
    'Point the job at a database of `catalog`, or at one on this machine.',
    ...listNames('command').map(() => "Change the host in the job's command."),
    ...listNames('option').map((name) => `Change ${name} in the job's variables or the app's Docker parameters.`),
    ...listNames('file').map((name) => `Change the secret that is mounted as ${name}.`),
    ...(variables.length > 0 ? patch : []),
    databases.some(({ access }) => access === 'open')
      ? isolationRemedy
      : 'If no app needs a host, remove its entry from `network.allowed` and update the cluster.',
  ];
}

function quoteYaml(text: string): string {
  return /^[\w/][\w./-]*$/.test(text) ? text : JSON.stringify(text);
}

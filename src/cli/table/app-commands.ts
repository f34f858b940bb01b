import type { CommandSpec, OptionsOf } from './spec.ts';

const appArgument = {
  name: 'app',
  summary: 'app id, for instance /shop/web',
  required: true,
  names: 'apps',
} as const;

/** Chooses the Marathon, for all commands that work with apps. */
export const targetOption = {
  flags: '--target <name>',
  summary: 'another Marathon, by target name or URL; `local` is the cluster',
  names: 'targets',
} as const;

const timeoutOption = {
  flags: '--timeout <seconds>',
  summary: 'how long to wait for the deployment; default: timeouts.deployment, or 120',
  type: 'seconds',
} as const;

export const waitOption = {
  flags: '--wait',
  summary: 'if another command is changing the cluster, wait for it',
} as const;

const forceOption = { flags: '--force', summary: 'cancel running deployments of the same apps' } as const;

const waitOrForce = [{ flags: '--no-wait', summary: "don't wait for the deployment" }, forceOption] as const;

/** The options of all commands that start a deployment. */
const deploymentOptions = [targetOption, timeoutOption, ...waitOrForce] as const;
export type WaitingOptions = OptionsOf<(typeof deploymentOptions)[number]>;

const definitionOptions = [
  { flags: '--image <repository>', summary: 'name for {{image}}, without tag; default: devcluster/<folder>' },
  { flags: '--plain-secrets', summary: 'write secrets into the definition, readable by others' },
] as const;

const deployHelp = `Exit code 0 means that all instances run and are healthy or, without a health check, have stayed up for a second.
Otherwise it is 7, with the reason; if retrying can't help, at once. Correct the definition and deploy again.

Values in definitions may hold {{git.commit}}, {{git.branch}}, {{git.dirty}}, {{env.NAME}}, {{cluster.name}},
{{cluster.domain}}, {{secret.NAME}} (in env and volumes), {{folder}} (the definition's), and {{image}}, which is built
from the nearest Dockerfile and tagged with the commit. For files that you can't edit, devcluster.yml has \`build\` and
\`variables\`. With either, its \`apps\` are the default even beside a marathon.json, but never for --target.

An id also brings the project's apps that it needs, unless they are deployed already. Ids are only for your own cluster.

--watch deploys again when a definition is saved, or a file that its apps use: what their images are built from, and the
definition's folder if an app names a path in it. What git ignores doesn't count.`;

/** The commands of the app life cycle. */
export const appCommands = [
  {
    name: 'deploy',
    group: 'everyday',
    summary: 'deploy apps from Marathon definitions',
    arguments: [
      {
        name: 'file',
        label: 'file|app',
        summary:
          "JSON or YAML files or folders, - for stdin, or ids of the project's apps, pods and groups; default: marathon.json, or the configured apps",
        variadic: true,
        names: 'project',
        takesFiles: true,
      },
    ],
    options: [
      { flags: '-w, --watch', summary: 'deploy again on every save, and stream the output' },
      { flags: '--dry-run', summary: 'only show what would change' },
      { flags: '--build', summary: 'build the images even if nothing has changed' },
      { flags: '--pull', summary: 'like --build, with the newest base images' },
      { flags: '--prepare', summary: "run the apps' jobs of `prepare` even if they aren't due" },
      { flags: '--rollback', summary: 'on failure, go back to what ran before' },
      ...definitionOptions,
      ...deploymentOptions,
    ],
    details: deployHelp,
    examples: {
      'Deploy a definition': 'devcluster deploy marathon.json',
      'Deploy again on every save': 'devcluster deploy --watch',
      'Work on one app of the project': 'devcluster deploy --watch /shop/web',
      'Roll back unless the apps are healthy within a minute':
        'devcluster deploy app.json db.yml --rollback --timeout 60',
      'Push the image, and deploy to another Marathon':
        'devcluster deploy --target shared --image registry.example.com/shop/web',
    },
  },
  {
    name: 'apps',
    group: 'everyday',
    summary: 'list apps and pods with their health',
    options: [{ flags: '--tasks', summary: 'list their tasks too' }, targetOption],
    details:
      'Below the table, it says why an app fails or waits, and lists the incidents of the last ten minutes.\nIn a pipe, the incidents go to stderr.',
    examples: {
      'List the apps': 'devcluster apps',
      'Show where each task runs': 'devcluster apps --tasks',
    },
  },
  {
    name: 'diff',
    group: 'apps',
    summary: 'show what `deploy` would change',
    arguments: [
      {
        name: 'file',
        label: 'file|app',
        summary: 'as for `deploy`',
        variadic: true,
        names: 'project',
        takesFiles: true,
      },
    ],
    options: [...definitionOptions, targetOption],
    examples: {
      'Compare a definition with the app that runs': 'devcluster diff marathon.json',
    },
  },
  {
    name: 'scale',
    group: 'apps',
    summary: 'set the number of instances',
    arguments: [appArgument, { name: 'instances', summary: 'how many', required: true }],
    options: deploymentOptions,
    examples: {
      'Run three instances': 'devcluster scale /shop/web 3',
      'Stop an app, but keep its definition': 'devcluster scale /shop/web 0',
    },
  },
  {
    name: 'update',
    group: 'apps',
    summary: 'change single fields of an app',
    arguments: [appArgument],
    options: [
      {
        flags: '--set <field=value>',
        summary: `such as env.COLOR=tomato or cpus=0.5; repeatable. env.COLOR= removes it, 'env.COLOR=""' empties it`,
        type: 'list',
      },
      ...deploymentOptions,
    ],
    examples: {
      'Change a variable and the memory': 'devcluster update /shop/web --set env.LOG_LEVEL=debug --set mem=256',
      'Remove the variable': 'devcluster update /shop/web --set env.LOG_LEVEL=',
    },
  },
  {
    name: 'restart-app',
    group: 'apps',
    summary: 'restart an app or a pod',
    arguments: [appArgument],
    options: deploymentOptions,
    examples: {
      'Replace all tasks of an app': 'devcluster restart-app /shop/web',
    },
  },
  {
    name: 'rollback',
    group: 'apps',
    summary: 'go back to an earlier version of an app',
    arguments: [appArgument],
    options: [
      { flags: '--to <version>', summary: 'version or commit from `history`; default: the last that did not fail' },
      ...deploymentOptions,
    ],
    examples: {
      'Undo the last change of an app': 'devcluster rollback /shop/web',
      'Return to a commit from the history': 'devcluster rollback /shop/web --to 4f2a9c1',
    },
  },
  {
    name: 'history',
    group: 'apps',
    summary: 'list the versions of an app',
    arguments: [appArgument],
    options: [{ flags: '--limit <n>', summary: 'how many; default: 10', type: 'integer' }, targetOption],
    examples: {
      'List the last five versions': 'devcluster history /shop/web --limit 5',
    },
  },
  {
    name: 'remove',
    group: 'apps',
    summary: 'remove an app, a pod or a group',
    arguments: [appArgument],
    options: deploymentOptions,
    examples: {
      'Remove an app': 'devcluster remove /shop/web',
      'Remove a group with all of its apps': 'devcluster remove /shop',
    },
  },
  {
    name: 'snapshot',
    group: 'apps',
    summary: "save and restore the data of the apps' volumes",
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['save', 'restore', 'list', 'remove'] },
      { name: 'name', summary: 'letters, digits, ., _ and -; default for save: the time', names: 'snapshots' },
    ],
    options: [
      { flags: '--file <file>', summary: 'save to this file, or restore from it, instead of a name' },
      { flags: '--force', summary: 'save: replace an existing snapshot or file' },
      timeoutOption,
      waitOption,
    ],
    details: `save and restore stop the apps that have persistent volumes, and start them again. restore moves the present data to
the trash. If save or restore is killed, run \`devcluster start\` to repair the cluster. Snapshots outlive \`down\`.`,
    examples: {
      'Save the data under a name': 'devcluster snapshot save seeded',
      'Restore that data': 'devcluster snapshot restore seeded',
      'Save the data to a file, with any passwords that the data contains': 'devcluster snapshot save --file seed.tar',
    },
  },
  {
    name: 'trash',
    group: 'apps',
    summary: 'list, restore or delete the data of removed apps',
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['list', 'restore', 'empty'] },
      { name: 'app', summary: 'an app or a pod; list and empty: also a group, default: all' },
    ],
    options: [
      { flags: '--id <id>', summary: 'restore and empty: one removal from the list; restore takes the newest' },
      timeoutOption,
      forceOption,
    ],
    details: `restore deploys the app if it is gone, stops it, moves the data into its volumes, and starts it. What these held goes to
the trash. If it is interrupted, run it again.`,
    examples: {
      'Restore the data of a removed database': 'devcluster trash restore /catalog/postgres',
      'Delete everything in the trash': 'devcluster trash empty',
    },
  },
  {
    name: 'exec',
    group: 'apps',
    summary: 'run a command in a task or on a node',
    arguments: [
      {
        name: 'part',
        label: 'app|task|node',
        summary: 'an app or pod (its first running task), task:ID or a node',
        required: true,
        names: 'exec',
      },
      { name: 'command', summary: 'the command and its arguments, after --', required: true, variadic: true },
    ],
    details: `The command has the environment of the task or node, and starts in the task's sandbox or, in a DOCKER app, in the
image's working directory. In Docker it runs inside the container, else on this machine.`,
    examples: {
      'List the files of a task': 'devcluster exec /shop/web -- ls -l',
      'Print the environment of a node': 'devcluster exec node-1 -- env',
    },
  },
  {
    name: 'job',
    group: 'apps',
    summary: 'run a command once on the cluster, such as a migration',
    arguments: [
      { name: 'action', summary: 'what to do', required: true, choices: ['run'] },
      { name: 'command', summary: 'the command and its arguments, after --', variadic: true },
    ],
    options: [
      { flags: '--app <id>', summary: "run it with this app's image, variables, secrets, host mounts and network" },
      { flags: '--cpus <n>', summary: 'CPUs for the command; default: 0.5', type: 'number' },
      {
        flags: '--mem <MB>',
        summary: 'memory for the command; default: 512, or more if the app has more',
        type: 'number',
      },
      { flags: '--image <image>', summary: 'run it in a container; without a command, what the image runs' },
      {
        flags: '-e, --env <name=value>',
        summary: 'environment variable; NAME alone copies yours; repeatable',
        type: 'list',
      },
      { flags: '--stdin', summary: 'pass standard input to the command; default: it reads nothing' },
      { flags: '--timeout <seconds>', summary: 'how long to wait for a node with room; default: 120', type: 'seconds' },
      targetOption,
    ],
    details: `The output is streamed, the exit code is the command's, and Ctrl-C stops it. It starts in an empty folder on one of the
nodes. Local processes can read your files by their full paths; in Docker, pass a file with --stdin. Output for a closed
pipe is discarded; after 10 MB of that, the job is killed, and the exit code is 141. If the job succeeds but some of its
output is lost, the exit code is 7.`,
    examples: {
      'Run a command on one of the nodes': 'devcluster job run -- sh -c "echo hello"',
      'Run a migration with the image and variables of an app':
        'devcluster job run --app /web -- python manage.py migrate',
      'Pass a secret to a container':
        'devcluster job run --env PGPASSWORD={{secret.PG}} --image postgres:16 -- psql -h db.marathon.mesos -l',
      'Load a file into a database':
        'devcluster job run --stdin --image postgres:16 -- psql -h db.marathon.mesos -U postgres < seed.sql',
    },
    cleansUp: true,
  },
  {
    name: 'events',
    group: 'apps',
    summary: "stream Marathon's events, or show what happened",
    options: [
      { flags: '--since <time>', summary: 'print the history instead, since 30s, 5m, 2h, or a date and time' },
      { flags: '-f, --follow', summary: 'with --since: go on printing; otherwise always on' },
      { flags: '--app <id>', summary: 'only of an app or group' },
      { flags: '--type <type>', summary: 'only of a type, such as deployment_success; repeatable', type: 'list' },
      targetOption,
    ],
    examples: {
      'Show what happened in the last hour': 'devcluster events --since 1h',
      'Follow the events of a group': 'devcluster events --app /shop',
      'Process the events in a script': 'devcluster events --json | jq .eventType',
    },
  },
  {
    name: 'secret',
    group: 'apps',
    summary: 'manage secrets, which apps use as {{secret.NAME}}',
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['set', 'import', 'list', 'remove'] },
      { name: 'name', summary: 'its name; import: a .env file', names: 'secrets' },
    ],
    details: `The value is read from stdin or a prompt, never from an argument. It is kept in a file that only you can read. Any app
of the cluster can name it. In Docker, \`docker inspect\` shows the environment of tasks; secrets as files stay hidden.
A name may be a path, as in Marathon's "secrets": {"pw": {"source": "/db/password"}}.`,
    examples: {
      'Type the value at a prompt': 'devcluster secret set DB_PASSWORD',
      'Read the value from a variable': 'printf %s "$PASSWORD" | devcluster secret set db/password',
      'Store each variable of a file as a secret': 'devcluster secret import .env',
    },
  },
  {
    name: 'target',
    group: 'apps',
    summary: 'manage other Marathons to deploy to with --target',
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['add', 'list', 'use', 'remove'] },
      { name: 'name', summary: 'name of the target', names: 'targets' },
      { name: 'url', summary: 'add: URL of its Marathon' },
    ],
    options: [
      { flags: '--user <name>', summary: 'user; the password is read from stdin or a prompt' },
      { flags: '--token', summary: 'use a token, read from stdin or a prompt' },
      { flags: '--ca <file>', summary: 'certificates to trust, PEM or DER' },
      { flags: '--proxy <url>', summary: 'HTTP proxy to reach it through; http_proxy is ignored' },
    ],
    examples: {
      'Save the address and login of a Marathon':
        'devcluster target add shared https://marathon.example.com --user anna',
      'Deploy to that Marathon once': 'devcluster deploy --target shared',
      'Send later commands there too, including scale and remove': 'devcluster target use shared',
      'Return to your own cluster': 'devcluster target use local',
    },
  },
  {
    name: 'catalog',
    group: 'everyday',
    summary: 'add what apps need: PostgreSQL, Redis and others',
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['list', 'show', 'add', 'remove'] },
      {
        name: 'entry',
        summary: 'its name; add and show: also the folder of an entry of your own, or a git URL',
        names: 'entries',
      },
    ],
    options: [
      { flags: '--set <option=value>', summary: 'an option that `show` names; repeatable', type: 'list' },
      { flags: '--name <name>', summary: "what it is called in the cluster; default: the entry's name" },
      targetOption,
      { ...timeoutOption, summary: 'how long to wait, also for its image; default: 600' },
      ...waitOrForce,
    ],
    details: `add waits for the entry and prints its URLs. remove moves its data to the trash, or deletes it on upstream agents. To stop
an entry and keep its data, run \`devcluster scale /catalog/NAME 0\`.`,
    examples: {
      'Add a database': 'devcluster catalog add postgres',
      'Add an entry with an option and another name': 'devcluster catalog add redis --set mem=512 --name cache',
      'Add an entry from a git repository': 'devcluster catalog add https://git.example.com/team.git#main:search',
    },
  },
  {
    name: 'samples',
    group: 'apps',
    summary: 'list, deploy or remove the sample apps',
    arguments: [{ name: 'action', summary: 'default: list', choices: ['list', 'deploy', 'remove'] }],
    options: deploymentOptions,
    examples: {
      'Deploy the sample apps': 'devcluster samples deploy',
      'Remove the sample apps': 'devcluster samples remove',
    },
  },
] as const satisfies readonly CommandSpec[];

/** Completes the id that these commands take as an argument: `shop/web` stands for `/shop/web`. */
export function toAbsoluteAppId(text: string): string {
  return `/${text.split('/').filter(Boolean).join('/')}`;
}

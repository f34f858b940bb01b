import type { Topic } from '../topic.ts';

/** The help of the commands for databases, their data, and secrets. */
export const dataTopics = {
  catalog: {
    description: 'Adds ready-made services that your apps need, such as PostgreSQL and Redis.',
    page: 'data/catalog.md',
    actions: {
      list: {
        summary: 'list the entries (default)',
        description: "Lists the catalog's entries, and shows which ones you have added.",
        examples: { 'See what you can add': 'devcluster catalog list' },
        options: ['--target'],
      },
      show: {
        summary: 'describe an entry and its options',
        description: 'Describes an entry, and lists its options with their defaults.',
        examples: { 'Read about an entry': 'devcluster catalog show postgres' },
        arguments: { '<entry>': "an entry's name, the folder of an entry of your own, or a git URL" },
      },
      add: {
        summary: 'deploy an entry',
        description: 'Deploys an entry, waits until it is healthy, and prints its URLs.',
        examples: {
          'Add a database': 'devcluster catalog add postgres',
          'Set an option, and choose another name': 'devcluster catalog add redis --set mem=512 --name cache',
          'Add an entry from a git repository': 'devcluster catalog add https://git.example.com/team.git#main:search',
        },
        arguments: { '<entry>': "an entry's name, the folder of an entry of your own, or a git URL" },
        options: ['--set', '--name', '--target', '--timeout', '--no-wait', '--force'],
      },
      remove: {
        summary: 'remove an entry from the cluster',
        description:
          'Removes an entry from the cluster, and moves its data to the trash. Targets have no ' +
          'trash, so they delete the data.',
        examples: {
          'Remove a database': 'devcluster catalog remove postgres',
          'Stop it instead, and keep its data': 'devcluster scale /catalog/postgres 0',
        },
        arguments: { '<entry>': "the entry's name in the cluster" },
        options: ['--target', '--timeout', '--no-wait', '--force'],
      },
    },
  },
  snapshot: {
    description:
      "Saves and restores the persistent volumes of all apps, including the catalog's databases. Snapshots " +
      'outlive `down`.',
    page: 'data/data.md',
    actions: {
      save: {
        summary: 'copy the data into a snapshot',
        description:
          'Stops the apps that have persistent volumes, copies their data into a snapshot, and starts them again.',
        examples: {
          'Save the data under a name': 'devcluster snapshot save seeded',
          'Save it to a file, which includes any passwords in the data': 'devcluster snapshot save --file seed.tar',
        },
        notes: ['If the command is killed, run `devcluster start` to repair the cluster.'],
        arguments: { '[name]': 'letters, digits, ., _ and -; default: the current date and time' },
        options: ['--file', '--force', '--timeout', '--wait'],
      },
      restore: {
        summary: 'replace the data with a snapshot',
        description:
          'Stops the apps, replaces their data with a snapshot, and starts them again. The replaced data moves ' +
          'to the trash. It asks first if that pushes other data out.',
        examples: {
          'Return to the saved data': 'devcluster snapshot restore seeded',
          "Load a colleague's file": 'devcluster snapshot restore --file seed.tar',
        },
        notes: [
          'A snapshot has no definitions, so deploy the apps first. If the command is killed, run `devcluster ' +
            'start` to repair the cluster.',
        ],
        arguments: { '[name]': 'the snapshot; required without --file' },
        options: ['--file', '--timeout', '--wait'],
      },
      list: {
        summary: 'list the snapshots (default)',
        description: "Lists the cluster's snapshots.",
        examples: { 'List the snapshots': 'devcluster snapshot list' },
        options: ['--all'],
      },
      remove: {
        summary: 'delete a snapshot',
        description: 'Deletes a snapshot.',
        examples: { 'Delete a snapshot': 'devcluster snapshot remove seeded' },
        arguments: { '<name>': 'the snapshot' },
      },
    },
  },
  trash: {
    description: 'Manages the trash, which keeps the persistent volumes and definitions of removed apps.',
    page: 'data/data.md',
    actions: {
      list: {
        summary: 'list the removals (default)',
        description: 'Lists the removals in the trash, with their ids.',
        examples: { 'See what is in the trash': 'devcluster trash list' },
        arguments: { '[app]': 'an app, a pod or a group; default: all' },
      },
      restore: {
        summary: "bring back an app's data",
        description:
          "Brings back the data of an app's newest removal, and deploys the app if it is gone. The app is " +
          'stopped meanwhile, and its present data moves to the trash. It asks first if that pushes other data out.',
        examples: {
          'Restore the data of a removed database': 'devcluster trash restore /catalog/postgres',
          'Give a renamed app its data': 'devcluster trash restore /shop/files --as /shop/media',
        },
        notes: ['If the command is interrupted, run it again.'],
        arguments: { '<app>': 'an app or a pod' },
        options: ['--id', '--as', '--timeout', '--force'],
      },
      empty: {
        summary: 'delete the data in the trash',
        description: 'Deletes the data in the trash for good, without asking.',
        examples: { 'Delete everything in the trash': 'devcluster trash empty' },
        arguments: { '[app]': 'an app, a pod or a group; default: all' },
        options: ['--id'],
      },
    },
  },
  secret: {
    description:
      "Manages the cluster's secrets. Any app can use a secret by writing {{secret.NAME}} in its definition.",
    page: 'apps/secrets.md',
    actions: {
      set: {
        summary: 'store a secret',
        description:
          'Reads a value from a prompt or from stdin, never from an argument, and stores it in a file that only ' +
          'you can read.',
        examples: {
          'Type the value at a prompt': 'devcluster secret set DB_PASSWORD',
          'Read the value from a variable': 'printf %s "$PASSWORD" | devcluster secret set db/password',
        },
        arguments: { '<name>': "the secret's name, which may be a path such as db/password" },
      },
      import: {
        summary: 'store the variables of a file as secrets',
        description: 'Stores each variable of a file as a secret.',
        examples: { 'Import a .env file': 'devcluster secret import .env' },
        arguments: { '<file>': 'a file of NAME=value lines' },
      },
      list: {
        summary: 'list the secrets (default)',
        description: "Lists the secrets' names and sources, without their values.",
        examples: { 'List the secrets': 'devcluster secret list' },
      },
      remove: {
        summary: 'delete a secret',
        description: 'Deletes a secret from the cluster.',
        examples: { 'Delete a secret': 'devcluster secret remove DB_PASSWORD' },
        arguments: { '<name>': 'the secret' },
      },
    },
  },
} satisfies Record<string, Topic>;

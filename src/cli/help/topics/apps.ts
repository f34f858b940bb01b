import type { Topic } from '../topic.ts';

/** The help of the commands that deploy, change and run apps. */
export const appTopics = {
  deploy: {
    description:
      "Builds images, deploys the definitions, and waits until the apps are healthy. It exits with 7 if an app doesn't get healthy.",
    examples: {
      "Deploy the project's apps": 'devcluster deploy',
      'Deploy one definition': 'devcluster deploy marathon.json',
      'Deploy one app again on every save': 'devcluster deploy --watch /web',
      'Roll back unless the apps are healthy within a minute': 'devcluster deploy --rollback --timeout 60',
      'Push the image, and deploy to another Marathon':
        'devcluster deploy marathon.json --target shared --image registry.example.com/web',
    },
    notes: [
      "An app without a health check counts as healthy once it has stayed up for a second. If retrying can't " +
        'help, `deploy` fails without waiting for the timeout.',
      'Without an argument, `deploy` reads the `apps` of devcluster.yml. It reads marathon.json instead if there ' +
        "are none, with --target, or in an app's own folder.",
      'If you name an app by its id, `deploy` also deploys the apps that it needs and that are missing. Ids ' +
        "don't work with --target.",
    ],
    page: 'apps/deploying.md',
  },
  diff: {
    description:
      'Compares definitions with the apps that run, and shows what `deploy` would change. It builds nothing and ' +
      'changes nothing.',
    examples: {
      "Compare the project's apps": 'devcluster diff',
      'Compare one app': 'devcluster diff /web',
    },
    page: 'apps/deploying.md',
  },
  scale: {
    description: "Sets the number of an app's instances, and waits for the deployment.",
    examples: {
      'Run three instances': 'devcluster scale /web 3',
      'Stop an app, but keep its definition': 'devcluster scale /web 0',
    },
    page: 'apps/deploying.md',
  },
  update: {
    description:
      "Changes single fields of a deployed app, and waits for the deployment. It doesn't edit the definition's file.",
    examples: {
      'Change a variable and the memory': 'devcluster update /web --set env.LOG_LEVEL=debug --set mem=256',
      'Remove the variable': 'devcluster update /web --set env.LOG_LEVEL=',
      'Set the variable to an empty string': 'devcluster update /web --set \'env.LOG_LEVEL=""\'',
    },
    page: 'apps/deploying.md',
  },
  'restart-app': {
    description:
      'Replaces all tasks of an app or a pod, and waits for the deployment. Unlike `restart`, it also works on ' +
      'a target.',
    examples: { 'Replace all tasks of an app': 'devcluster restart-app /web' },
    page: 'apps/deploying.md',
  },
  rollback: {
    description:
      "Deploys an earlier version of an app. It restores the definition, not your source files or the app's data. Without --to, the app keeps its number of instances, and each call goes further back.",
    examples: {
      "Undo the last change of an app's definition": 'devcluster rollback /web',
      'Return to a commit from the history': 'devcluster rollback /web --to 4f2a9c1',
    },
    page: 'apps/deploying.md',
  },
  history: {
    description: 'Lists the versions of an app that `rollback` can return to.',
    examples: { 'List the last five versions': 'devcluster history /web --limit 5' },
    page: 'apps/deploying.md',
  },
  remove: {
    description:
      'Removes an app, a pod, or a group with all of its apps. Their persistent volumes move to the trash, ' +
      'except on targets.',
    examples: {
      'Remove an app': 'devcluster remove /web',
      'Remove two apps': 'devcluster remove /web /worker',
      'Remove a group': 'devcluster remove /samples',
    },
    notes: [
      'Several apps are removed at once. They go in the given order if they have data, during another deployment, ' +
        'and on a target.',
    ],
    page: 'apps/deploying.md',
  },
  intercept: {
    description:
      "Runs an app on this machine, in place of its tasks. Your command receives the app's variables and " +
      "secrets, and the connections to all of the app's addresses.",
    examples: {
      'Run an app under a debugger': 'devcluster intercept /web -- node --inspect --watch web/src/server.js',
      'Write the variables to a file for your IDE, and intercept until Ctrl-C': 'devcluster intercept /web',
    },
    notes: [
      "The command must listen on $PORT0, $PORT1 and so on. When it ends, the app's tasks return, and " +
        "`intercept` exits with the command's exit code.",
    ],
    page: 'debugging/intercept.md',
  },
  job: {
    description: 'Runs a command once in the cluster.',
    page: 'apps/jobs.md',
    actions: {
      run: {
        summary: 'run a command, and wait until it ends',
        description:
          'Runs a command once in the cluster, streams its output, and exits with its exit code. Ctrl-C stops ' +
          'the job.',
        examples: {
          'Run a command on one of the nodes': 'devcluster job run -- sh -c "echo hello"',
          'Run a migration with the image and variables of an app': 'devcluster job run --app /web -- node migrate.js',
          'Pass a secret to a container':
            'devcluster job run --env PGPASSWORD={{secret.PG}} --image postgres:16 -- psql -h db.marathon.mesos -l',
          'Load a file into a database':
            'devcluster job run --stdin --image postgres:16 -- psql -h db.marathon.mesos -U postgres < seed.sql',
        },
        notes: [
          'The job starts in an empty folder on a node. A local process can read your files by their full ' +
            'paths; in Docker, pass a file with --stdin.',
          'If the job succeeds but some of its output is lost, the exit code is 7. Output for a closed pipe is ' +
            'discarded. After 10 MB of such output, the job is killed, and the exit code is 141.',
        ],
        arguments: { '[command...]': 'the command and its arguments, after --' },
        options: ['--app', '--cpus', '--mem', '--image', '--env', '--stdin', '--timeout', '--target'],
      },
    },
  },
  target: {
    description: "Manages targets. A target is another Marathon that you deploy to, such as your team's.",
    page: 'production/targets.md',
    actions: {
      add: {
        summary: 'save the address and login of a Marathon',
        description: 'Saves the address and login of a Marathon under a name, which you can then pass to --target.',
        examples: {
          'Add a Marathon that needs a password':
            'devcluster target add shared https://marathon.example.com --user anna',
          'Deploy to that Marathon once': 'devcluster deploy --target shared',
        },
        arguments: {
          '<name>': 'a name for the target',
          '<url>': 'the URL of its Marathon',
        },
        options: ['--user', '--token', '--ca', '--proxy'],
      },
      list: {
        summary: 'list the targets (default)',
        description: 'Lists the targets, and marks the default one with `*`.',
        examples: { 'List the targets': 'devcluster target list' },
      },
      use: {
        summary: 'make a target the default',
        description:
          'Sends the later commands that have --target to a target, including `deploy`, `scale` and `remove`. The choice holds only in this git checkout or, outside git, in this folder.',
        examples: {
          'Make a target the default': 'devcluster target use shared',
          'Return to your own cluster': 'devcluster target use local',
        },
        arguments: { '<name>': 'a target, or `local` for your own cluster' },
      },
      remove: {
        summary: 'forget a target',
        description: 'Forgets a target and its login. Its apps keep running.',
        examples: { 'Forget a target': 'devcluster target remove shared' },
        arguments: { '<name>': 'the target' },
      },
    },
  },
  samples: {
    description: 'Manages the sample apps, which a new cluster receives unless you turn them off.',
    page: 'cluster/configuration.md',
    actions: {
      list: {
        summary: 'list the sample apps (default)',
        description: 'Lists the sample apps, and how many of their tasks run.',
        examples: { 'List the sample apps': 'devcluster samples list' },
      },
      deploy: {
        summary: 'deploy the sample apps',
        description: 'Deploys the sample apps in the group /samples.',
        examples: { 'Deploy the sample apps': 'devcluster samples deploy' },
        options: ['--timeout', '--no-wait'],
      },
      remove: {
        summary: 'remove the sample apps',
        description: "Removes the group /samples. A later `up` doesn't bring it back.",
        examples: { 'Remove the sample apps': 'devcluster samples remove' },
        options: ['--timeout', '--no-wait'],
      },
    },
  },
} satisfies Record<string, Topic>;

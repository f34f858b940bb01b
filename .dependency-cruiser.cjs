const { readFileSync } = require('node:fs');
const swc = require('./node_modules/.linters/node_modules/@swc/core');

// dependency-cruiser has no option that turns on JSX in swc, and fails on .tsx files without it. It also fails on
// `using` declarations, which some tests have.
swc.parseFileSync = (file, options) => {
  const source = readFileSync(file, 'utf8').replace(/\b(?:await )?using (?=\w+ =)/g, 'const ');
  return swc.parseSync(source, { ...options, tsx: file.endsWith('.tsx') });
};

/** The folders of src/, top to bottom, with their texts for architecture.md. cli and fixture don't import each other. */
const layers = [
  'console', // the console's page, which runs in browsers: pure functions in `model/`, state and requests in `data/`
  'cli', // the commands, their parser and their help; output and prompts are in `terminal/`
  'fixture', // the library for tests: `startCluster()`, and the support for test runners
  'features', // the work that the commands and the library share
  'cluster', // `up`, `down`, `status`, faults, and the cluster's stored state and data
  'runtime', // where nodes run: local processes or Docker containers, and their addresses and ports
  'topology', // pure functions that compute the plan from the configuration and the allocation
  'components', // for each component, its configuration and its readiness probe
  'config', // the table of settings, and the schema, defaults and rules of `devcluster.yml`
  'clients', // clients of Marathon, Mesos and DNS, for upstream and embedded servers
  'compatibility', // the migrations that convert what earlier releases stored into today's form
];

/**
 * The folders of src/features/, top to bottom. Each comment has the file to start at and what the feature does, from which
 * `npm run generate` writes the table of docs/development/architecture.md.
 */
const features = [
  'reports', // write.ts: what is saved when a test or a temporary cluster fails
  'temporary', // cluster.ts: the clusters of `run` and the library, which end with their owner
  'watch', // watch.ts: `deploy --watch`: deploys each save, and follows output, incidents and the apps' state
  'project', // up.ts (core): what `up` deploys on its cluster: samples, catalog entries and `apps`
  'deploy', // deploy.ts (core): `deploy`, `diff` and `catalog add`, from files to running apps
  'init', // init-from.ts: `init --from`: searches a repository, and proposes a `devcluster.yml`
  'kubernetes', // convert.ts: `generate kubernetes`
  'urls', // forwarder.ts: local ports that lead to an app's tasks, for `run` and the library
  'app-lifecycle', // stop.ts: `stop`, `start` and `restart` of an app, a pod or a group
  'prune', // unused-images.ts: the images and snapshots that `prune` offers
  'down', // down.ts: `down`: whether a cluster has data, and so is kept
  'snapshots', // save.ts: `snapshot save` and `restore`
  'trash', // restore.ts: the data of removed apps, and `trash restore`
  'recovery', // stopped-writers.ts: stops and starts apps for a save or a restore, and finishes an interrupted one
  'intercept', // intercept.ts: `intercept`: a local command takes an app's place
  'rollout', // run-deployment.ts (core): one change sent to Marathon: submit it, wait, decide, roll back
  'volumes', // graceful-stop.ts: the nodes that hold volumes, and stopping apps so that their data is consistent
  'jobs', // prepare.ts: `job run`, the migrations of `prepare`, and their guard against production
  'catalog', // prepare.ts: the catalog's entries: find one, fill it in, and describe its data
  'loading', // load.ts (core): from files, commands and objects to checked definitions with images
  'preflight', // internal/checks.ts (core): the warnings and refusals before a deployment
  'planner', // plan.ts (core): whether an app is kept, scaled, replaced, created or removed, and why
  'outdated', // find.ts: which files and secrets have changed since a task started, for the planner and `status`
  'versions', // history.ts (core): how two definitions differ, which code a version runs, `history` and `rollback`
  'app-state', // judge.ts (core): what state an app or a pod is in
  'incidents', // collect.ts: what goes wrong while an app runs: crashes, failed requests and lookups
  'activity', // read.ts: the servers' records of what has happened, for `events`
  'diagnosis', // diagnose.ts (core): why an app isn't running
  'tasks', // logs.ts (core): an app's tasks and their output, for `logs`
  'pulls', // pull.ts (core): pulls the missing images of apps with the user's `docker login`
  'builds', // images.ts (core): images from Dockerfiles, and the commands that precede them
  'targets', // destination.ts (core): the Marathon that a command acts on: the user's cluster, or a target
  'app-index', // list.ts: the ids and names of the project's apps, deployed or not, for advice and completion
  'secrets', // configured.ts: the sources of a cluster's secrets
  'definitions', // definition.ts (core): reading, rendering, patching and validating apps' definitions
  'checkout', // git.ts (core): the user's files as git sees them, and the repository's own commands
];

/** The folders of src/cli/, top to bottom. */
const cliFolders = [
  'commands',
  'pruning',
  'exports',
  'events',
  'init',
  'completion',
  'deploying',
  'status',
  'failures',
  'help',
  'parsing',
  'cluster',
  'terminal',
  'table',
];

/** Returns the rules by which each folder in `parent` imports only those that follow it in the list. */
function importDownward(parent, folders) {
  const downward = folders.slice(1).map((folder, i) => ({
    name: `${folder}-imports-downward-only`,
    severity: 'error',
    from: { path: `^${parent}/${folder}/` },
    to: { path: `^${parent}/(${folders.slice(0, i + 1).join('|')})/` },
  }));
  const listed = {
    name: 'folder-has-no-place-in-the-order',
    severity: 'error',
    from: { path: '^src/' },
    to: { path: `^${parent}/[^/]+/`, pathNot: `^${parent}/(${folders.join('|')})/` },
  };
  return [...downward, listed];
}

const useName =
  "Use the part's name from the `imports` of package.json: '#support/errors' for common/support/src/errors.ts.";

/** The rules between the parts: the tool in src/ and test/, and each folder of servers/ and common/. */
const partRules = [
  {
    name: 'import-another-part-by-its-name',
    comment: useName,
    from: { path: '^((?:servers|common)/[^/]+/)' },
    to: { path: '^(test|servers|common)/', pathNot: '^$1', dependencyTypesNot: ['aliased-subpath-import'] },
  },
  {
    name: 'import-another-part-by-its-name',
    comment: useName,
    from: { path: '^(src|test)/' },
    to: { path: '^(servers|common)/', dependencyTypesNot: ['aliased-subpath-import'] },
  },
  {
    // A test that needs the tool belongs in test/.
    name: 'no-part-imports-the-tool',
    from: { path: '^(servers|common)/' },
    to: { path: '^src/' },
  },
  {
    // The servers are separate programs, which the tool starts.
    name: 'tool-and-common-import-no-server',
    from: { path: '^(src|common)/' },
    to: { path: '^servers/' },
  },
  {
    // A server's tests may start the other servers that it talks to.
    name: 'only-the-node-host-imports-other-servers',
    from: { path: '^servers/([^/]+)/src/', pathNot: '^servers/node-host/' },
    to: { path: '^servers/', pathNot: '^servers/$1/' },
  },
  {
    name: 'support-imports-no-protocol',
    from: { path: '^common/support/src/' },
    to: { path: '^common/protocols/' },
  },
  {
    name: 'source-imports-no-test',
    from: { path: '^src/|^(servers|common)/[^/]+/src/' },
    to: { path: '^test/|^(servers|common)/[^/]+/test/' },
  },
].map((rule) => ({ ...rule, severity: 'error' }));

module.exports = {
  forbidden: [
    ...partRules,
    ...importDownward('src', layers),
    ...importDownward('src/features', features),
    ...importDownward('src/cli', cliFolders),
    {
      // Any feature may import context.ts, and any folder of cli may import commands.ts, so these two are at the bottom.
      name: 'shared-file-imports-no-folder',
      severity: 'error',
      from: { path: '^src/(features|cli)/(context|commands)\\.ts$' },
      to: { path: '^src/$1/', pathNot: '^src/cli/table/' },
    },
    {
      // Only the files at the top of a feature's folder are its interface.
      name: 'internal-files-stay-in-their-feature',
      severity: 'error',
      from: { path: '^src/(features/[^/]+/|[^/]+/)' },
      to: { path: '^src/features/[^/]+/[^/]+/', pathNot: '^src/(?=features/[^/]+/)$1' },
    },
    {
      // A command gets its target from its context, whose type follows from its row in the table.
      name: 'targets-are-resolved-once',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/cli/run-cli\\.ts$' },
      to: { path: '^src/cli/resolve-target\\.ts$' },
    },
    {
      // A front gets the state of an app or a pod from features/app-state, and only puts it in its own words.
      name: 'fronts-do-not-judge-apps',
      severity: 'error',
      from: {
        path: '^src/(cli/|console/|fixture/|features/watch/internal/(observe-apps|[a-z]+-status))',
      },
      to: { path: '^src/features/(diagnosis/(cause|expected|fetch|inspect)|app-state/counts)\\.ts$' },
    },
    {
      // topology/services.ts tells a service's engine. cluster/data/agents/choose.ts has already decided by that.
      name: 'code-on-data-does-not-ask-for-the-engine',
      severity: 'error',
      from: {
        path: '^src/(features/(down|snapshots|trash|recovery|volumes)/|cluster/data/|cli/(cluster|commands)/down)',
        pathNot: '^src/cluster/data/(agents/|agent-requests\\.ts$)',
      },
      to: { path: '^src/(topology/services|cluster/data/agents/(embedded|upstream))\\.ts$' },
    },
    {
      // What both need belongs in a feature.
      name: 'cli-does-not-know-fixture',
      severity: 'error',
      from: { path: '^src/cli/' },
      to: { path: '^src/fixture/' },
    },
    {
      // The console's type check has no types of Node.js, so it rejects a feature's file that needs them, even indirectly.
      name: 'console-knows-only-what-runs-in-browsers',
      severity: 'error',
      from: { path: '^src/console/' },
      // The console's server runs the operations that a closed page would leave unfinished. These only read, or at worst
      // leave instances stopped that didn't work anyway.
      to: {
        path: '^src/(?!console|features|components/outage)|^common/protocols/src/operations/(?!failed-upgrades|resident-changes|undo-plan)',
      },
    },
    {
      name: 'protocols-import-no-operation',
      severity: 'error',
      from: { path: '^common/protocols/src/(?!operations/)' },
      to: { path: '^common/protocols/src/operations/' },
    },
    {
      name: 'master-and-agent-do-not-know-each-other',
      severity: 'error',
      from: { path: '^servers/mesos/src/([^/]+)/' },
      to: { path: '^servers/mesos/src/', pathNot: '^servers/mesos/src/$1/' },
    },
    {
      // Each other folder is a service of its own. The load balancer and the console share proxies/.
      name: 'only-the-host-and-the-forwarder-know-other-services',
      severity: 'error',
      from: {
        path: '^servers/node-host/src/([^/]+)/',
        pathNot: '^servers/node-host/src/(host|forwarder|router|sidecar)/',
      },
      to: { path: '^servers/[^/]+/src/', pathNot: '^servers/node-host/src/($1|proxies)/' },
    },
    {
      name: 'router-knows-only-mesos-dns',
      severity: 'error',
      from: { path: '^servers/node-host/src/router/' },
      to: {
        path: '^servers/',
        pathNot: '^servers/(node-host/src/(router/|program-spec|host/stream-log)|mesos-dns/src/)',
      },
    },
    {
      name: 'sidecar-knows-only-the-agent',
      severity: 'error',
      from: { path: '^servers/node-host/src/sidecar/' },
      to: { path: '^servers/', pathNot: '^servers/(node-host/src/sidecar|mesos/src/agent)/' },
    },
    {
      // Cycles through `await import()` count too: they load without error, but tie the modules together all the same.
      name: 'no-cycles',
      severity: 'error',
      from: { pathNot: '(^|/)test/' },
      to: { circular: true },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^test/(fixtures|runners)/' },
    // dependency-cruiser can't use the API of TypeScript 7; swc sees type-only imports too.
    parser: 'swc',
    tsPreCompilationDeps: true,

    enhancedResolveOptions: { extensions: ['.ts', '.tsx', '.js', '.json'] },
  },
};

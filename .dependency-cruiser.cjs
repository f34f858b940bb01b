const { readFileSync } = require('node:fs');
const swc = require('./node_modules/.linters/node_modules/@swc/core');

// dependency-cruiser has no option that turns on JSX in swc, and fails on .tsx files without it. It also fails on
// `using` declarations, which some tests have.
swc.parseFileSync = (file, options) => {
  const source = readFileSync(file, 'utf8').replace(/\b(?:await )?using (?=\w+ =)/g, 'const ');
  return swc.parseSync(source, { ...options, tsx: file.endsWith('.tsx') });
};

/** The folders of src/, top to bottom. Of these, cli and fixture don't import each other. */
const layers = [
  'console',
  'cli',
  'fixture',
  'features',
  'cluster',
  'runtime',
  'topology',
  'components',
  'config',
  'clients',
  'compatibility',
];

/** The folders of src/features/, top to bottom, as in the table of docs/development/architecture.md. */
const features = [
  'reports',
  'temporary',
  'watch',
  'project',
  'deploy',
  'init',
  'kubernetes',
  'urls',
  'app-lifecycle',
  'down',
  'snapshots',
  'trash',
  'recovery',
  'intercept',
  'rollout',
  'volumes',
  'jobs',
  'catalog',
  'loading',
  'preflight',
  'planner',
  'outdated',
  'versions',
  'app-state',
  'incidents',
  'activity',
  'diagnosis',
  'tasks',
  'pulls',
  'builds',
  'targets',
  'app-index',
  'secrets',
  'definitions',
  'checkout',
];

/** The folders of src/cli/, top to bottom. */
const cliFolders = [
  'commands',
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
      // The console's server runs the operations that a closed page would leave unfinished. An unfinished wipe does no harm.
      to: { path: '^src/(?!console|features|components/outage)|^common/protocols/src/operations/(?!failed-upgrades)' },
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

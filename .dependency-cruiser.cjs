const swc = require('@swc/core');

// dependency-cruiser has no option that turns on JSX in swc, and fails on .tsx files without it.
const { parseFileSync } = swc;
swc.parseFileSync = (file, options) => parseFileSync(file, { ...options, tsx: file.endsWith('.tsx') });

/**
 * The layers, top to bottom. A layer imports any lower one, except that cli and fixture don't import each other, nor do
 * apps and cluster, and that embedded is imported by nobody.
 */
const layers = [
  'console',
  'cli',
  'fixture',
  'operations',
  'apps',
  'cluster',
  'runtime',
  'plan',
  'components',
  'config',
  'clients',
  'embedded',
  'compatibility',
  'protocols',
  'support',
];
const upward = layers.slice(1).map((layer, i) => ({
  name: `${layer}-imports-downward-only`,
  severity: 'error',
  from: { path: `^src/${layer}/` },
  to: { path: `^src/(${layers.slice(0, i + 1).join('|')})/` },
}));

module.exports = {
  forbidden: [
    ...upward,
    {
      // What both need belongs in operations.
      name: 'cli-does-not-know-fixture',
      severity: 'error',
      from: { path: '^src/cli/' },
      to: { path: '^src/fixture/' },
    },
    {
      name: 'cluster-does-not-know-apps',
      severity: 'error',
      from: { path: '^src/cluster/' },
      to: { path: '^src/apps/' },
    },
    {
      name: 'apps-does-not-know-cluster',
      severity: 'error',
      from: { path: '^src/apps/' },
      to: { path: '^src/cluster/' },
    },
    {
      name: 'console-knows-only-what-runs-in-browsers',
      severity: 'error',
      from: { path: '^src/console/' },
      to: { path: '^src/(?!console|apps|protocols|support|components/outage)' },
    },
    {
      name: 'embedded-is-imported-by-nobody',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/embedded/' },
      to: { path: '^src/embedded/' },
    },
    {
      // Each folder but these is a server. The load balancer and the console share proxies/.
      name: 'embedded-servers-do-not-know-each-other',
      severity: 'error',
      from: { path: '^src/embedded/([^/]+)/', pathNot: '^src/embedded/(node-host|forwarder)/' },
      to: { path: '^src/embedded/[^/]+/', pathNot: '^src/embedded/($1|proxies)/' },
    },
    {
      // Cycles through `await import()` count too: they load without error, but tie the modules together all the same.
      name: 'no-cycles',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    // dependency-cruiser can't use the API of TypeScript 7; swc sees type-only imports too.
    parser: 'swc',
    tsPreCompilationDeps: true,

    enhancedResolveOptions: { extensions: ['.ts', '.tsx', '.js', '.json'] },
  },
};

import { readdirSync, readFileSync } from 'node:fs';

const ansible = 'docs/production/generate.md';
const cleaningUp = 'docs/testing/ci.md';
const firstApp = 'docs/start/first-app.md';
const github = 'docs/testing/ci.md';
const gitlab = 'docs/testing/ci.md';
const jsonOutput = 'docs/reference/json-output.md';
const otherLanguages = 'docs/testing/ci.md';
const productionExample = 'examples/production/README.md';
const repositoryExample = 'examples/repository/README.md';
const serviceContainer = 'docs/testing/ci.md';
const team = 'docs/start/own-project.md';
const testsAndCi = 'docs/testing/ci.md';
const troubleshooting = 'docs/debugging/troubleshooting.md';

/** The pages whose code blocks must all be run by a test or listed in `notRun`. */
export const pages = [
  'README.md',
  'docs/testing/testing.md',
  'docs/testing/scripting.md',
  'docs/testing/testing.md',
  ansible,
  cleaningUp,
  firstApp,
  github,
  gitlab,
  jsonOutput,
  otherLanguages,
  productionExample,
  repositoryExample,
  serviceContainer,
  team,
  testsAndCi,
  troubleshooting,
] as const;
type Page = (typeof pages)[number];

/** The blocks that tests run, each with a text that no other block of its page has. */
export const runBlocks = {
  start: ['README.md', 'npm ci && '],
  openAndDown: ['README.md', 'npm test'],
  ownRepository: ['README.md', 'init --from'],
  startTour: [firstApp, 'Servers:'],
  firstApp: [firstApp, '"id": "/my-app"'],
  firstCommands: [firstApp, 'deploy my-app.json'],
  endTour: [firstApp, 'ends the tour'],
  stackTest: ['docs/testing/testing.md', 'buy milk'],
  startAndStop: ['docs/testing/testing.md', 'mayEnd'],
  seedAndClock: ['docs/testing/testing.md', 'cluster.advance'],
  callWithRun: ['docs/testing/testing.md', 'DEVCLUSTER_URL_WEB'],
  pruneTests: ['docs/testing/testing.md', 'prune --test'],
  deployAndCheck: ['docs/testing/scripting.md', 'jq -r .state'],
  restoreNewest: ['docs/testing/scripting.md', '.automatic'],
  playbook: [ansible, 'ansible-playbook'],
  createRepository: [firstApp, 'git init'],
  oneNodeConfig: [firstApp, 'runtime: process'],
  startOneNode: [firstApp, '127.91.15.1:8090'],
  helloServer: [firstApp, 'node:http'],
  helloDefinition: [firstApp, '"id": "/hello"'],
  deployHello: [firstApp, 'logs /hello'],
  changeHello: [firstApp, 'devcluster diff'],
  addDatabase: [firstApp, 'catalog add'],
  removeFirstCluster: [firstApp, '$ devcluster down'],
  initBuild: [repositoryExample, '--build'],
  writtenBuild: [repositoryExample, 'variables:\n  INSTANCES'],
  runSource: [repositoryExample, 'Measure twice'],
  deployEdit: [repositoryExample, 'Cut once'],
  initFrom: [productionExample, 'init --from marathon'],
  writtenConfig: [productionExample, 'loadBalancer'],
  runProduction: [productionExample, 'devcluster apps'],
  patch: [productionExample, 'env.SMTP_HOST: localhost'],
  diffPatch: [productionExample, 'devcluster diff'],
  teamConfig: [team, 'secrets:'],
  setupScript: [team, 'onboard --yes'],
  runSetup: [team, 'sh setup.sh'],
  vitest: ['docs/testing/testing.md', 'web.spec.js'],
  ownProgram: ['docs/testing/testing.md', 'exec npm start'],
  nodeTest: ['docs/testing/testing.md', 'node --test'],
  mockApp: ['docs/testing/testing.md', 'payments.marathon.mesos'],
  github: [github, 'setup-node'],
  githubContainer: [github, 'safe.directory'],
  githubAction: [github, 'uses: OWNER/devcluster'],
  gitlab: [gitlab, 'when: on_failure'],
  pythonWorkflow: [otherLanguages, 'setup-python'],
  cleanUpAfterJob: [cleaningUp, 'trap '],
  wrongPortReason: [troubleshooting, 'It listens on'],
  firstChecks: [troubleshooting, 'support-bundle'],
  largeDefinition: [troubleshooting, '"id": "/large"'],
  waitingApp: [troubleshooting, 'deploy large.json'],
  crashDefinition: [troubleshooting, '"id": "/crash"'],
  crashingApp: [troubleshooting, 'crash.json'],
  crashOutput: [troubleshooting, 'logs /crash'],
} as const satisfies Record<string, readonly [Page, string]>;

const followedOnMainPath = 'needs the earlier guides; test/docker/main-path.test.ts follows them all';
const rebuildsDist = 'rebuilds dist/ under the other tests; packed-package.ts packs without scripts';

/** The blocks that can't run by themselves as written, and why. */
export const notRun: readonly (readonly [page: Page, text: string, reason: string])[] = [
  [
    'docs/testing/testing.md',
    'data: true',
    'is a fragment; test/integration/fixture-library.test.ts makes the same calls',
  ],
  [
    'docs/testing/testing.md',
    'cd examples/stack',
    'needs a registry; test/docker/stack-example.test.ts runs the same test',
  ],
  ['docs/testing/testing.md', 'node kill', "needs the reader's app; the page's failover test kills a node too"],
  [
    'docs/testing/testing.md',
    '--attach',
    "needs the reader's own tests; test/integration/attach.test.ts runs the option",
  ],
  ['docs/testing/testing.md', 'globalSetup', 'is a fragment of examples/vitest, which runs'],
  ['docs/testing/testing.md', 'edit your app', 'never ends; test/integration/fixture-watch.test.ts runs watch mode'],
  ['docs/testing/testing.md', 'node --test', 'is the script of examples/node-test, which runs'],
  ['docs/testing/testing.md', 'joinCluster', 'is a fragment of examples/jest'],
  ['docs/testing/testing.md', 'DEVCLUSTER_KEEP', 'needs a failing test, and would leave its cluster behind'],
  [troubleshooting, 'usermod', "changes the user's groups"],
  [troubleshooting, 'devcluster dns', "needs the reader's own app"],
  [
    'docs/testing/scripting.md',
    'deploy --json',
    'shows the shape of a result; released-outputs.test.ts checks the fields',
  ],
  ['docs/testing/scripting.md', 'scale /nope', 'shows the shape of an error'],
  ['docs/testing/scripting.md', '--timeout 300', 'is an overview of options'],
  [jsonOutput, 'apps | cat', 'shows a layout, with addresses that vary'],
  [jsonOutput, '"kind": "ended"', 'is a fragment of JSON output'],
  [serviceContainer, 'docker build', 'pulls its base image; test/docker/fixture.test.ts builds on a local one'],
  [productionExample, 'examples/production ~', 'writes to the home folder; the test makes its own copy'],
  [team, 'test-results', followedOnMainPath],
  [testsAndCi, '$ npm test', followedOnMainPath],
  [team, 'npm pack', rebuildsDist],
  [otherLanguages, 'npm pack', rebuildsDist],
  [testsAndCi, 'COPY --from', 'pulls its images'],
];

/** The commands that are left out of blocks that run, and why. */
const commandsNotRun: Readonly<Record<string, string>> = {
  'npm ci': 'needs a registry; this checkout has its results',
  'npm test': 'would run these tests again',
};

export function blocksOf(page: Page): string[] {
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  return [...text.matchAll(/^( *)(```|~~~).*\n([\s\S]*?)^\1\2/gm)].map(([, , , block = '']) => block);
}

/** A block as its page has it. */
export function block(name: keyof typeof runBlocks): string {
  const [page, text] = runBlocks[name];
  const found = blocksOf(page).find((each) => each.includes(text));
  if (found === undefined) throw new Error(`${page} has no block with '${text}'`);
  return found;
}

/** The commands of shell lines without their comments, except for `commandsNotRun`. */
export function commandsOf(lines: string): string[] {
  return lines
    .split(/\n| && /)
    .map((line) => line.replace(/ +# .*/, '').trim())
    .filter((command) => command !== '' && !(command in commandsNotRun));
}

/** Splits a transcript, in which commands begin with `$ `, into the commands and the output that it shows for each. */
export function parseTranscript(transcript: string): { command: string; shown: string }[] {
  return transcript
    .split(/^\$ /m)
    .slice(1)
    .map((step) => {
      const [command = '', ...shown] = step.split('\n');
      return { command, shown: shown.join('\n') };
    });
}

/** The parts of a line that differ between runs, and their replacements. */
const varyingParts: readonly (readonly [RegExp, string])[] = [
  [/\s+/g, ' '],
  [/\b127(\.\d+){3}:\d+/g, 'ADDRESS'],
  [/[\w-]+\.localhost:\d+/g, 'CLUSTER.localhost'],
  [/led by node-\d/, 'led by NODE'],
  [/^Using .*the embedded servers$/, 'Using the embedded servers'],
  [/Cluster '[\w-]+'/g, 'Cluster NAME'],
  [/(\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\d(\.\d+Z)?/g, 'TIME'],
  [/ in [\d.]+ s(?=$| \()/, ' in SECONDS'],
  [/\b[\da-f]{7,}-dirty\.[\da-f]+/g, 'COMMIT'],
  [/\.[\da-f]{8}\b/g, '.TASK'],
  // On a busy machine, an app may have been started again before the command reports its crash.
  [/\(start \d+(, next try in \d+ s)?\)/, '(start NUMBER)'],
  [/\d+ times since/, 'SEVERAL times since'],
  [/(npx |node )?\S*\bdevcluster(\.js)? up$/, 'devcluster up'],
  [/`(npx |node )?[^\s`]*\bdevcluster(\.js)? up`/, '`devcluster up`'],
];

const normalizeLine = (line: string) =>
  varyingParts.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), line.trim());

/** Returns the lines that a page shows, but the real text lacks. A page may leave lines out, but not reorder them. */
export function findMissingLines(shown: string, actual: string): string[] {
  const actualLines = actual.split('\n').map(normalizeLine);
  const missing: string[] = [];
  let position = 0;
  for (const line of shown.split('\n').filter((each) => each.trim() !== '')) {
    const index = actualLines.indexOf(normalizeLine(line), position);
    if (index === -1) missing.push(line);
    else position = index + 1;
  }
  return missing;
}

/** Returns the path of the users' page with this name, from the root of the repository. */
export function findPage(name: string): string {
  const found = readdirSync(new URL('../../docs', import.meta.url), { recursive: true, encoding: 'utf8' })
    .map((path) => `docs/${path}`)
    .find((path) => path.endsWith(`/${name}.md`) && !path.startsWith('docs/development/'));
  if (found === undefined) throw new Error(`the manual has no page ${name}.md`);
  return found;
}

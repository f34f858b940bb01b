import { readdirSync, readFileSync } from 'node:fs';

const ci = 'docs/testing/ci.md';
const firstApp = 'docs/start/first-app.md';
const generate = 'docs/production/generate.md';
const jsonOutput = 'docs/reference/json-output.md';
/** test/docker/main-path.test.ts follows this page from top to bottom, so it isn't in `pages`. */
const ownProject = 'docs/start/own-project.md';
const productionExample = 'examples/production/README.md';
const repositoryExample = 'examples/repository/README.md';
const scripting = 'docs/testing/scripting.md';
const testing = 'docs/testing/testing.md';
const troubleshooting = 'docs/debugging/troubleshooting.md';

/** The pages whose code blocks must all be run by a test or listed in `notRun`. */
export const pages = [
  'README.md',
  ci,
  firstApp,
  generate,
  jsonOutput,
  productionExample,
  repositoryExample,
  scripting,
  testing,
  troubleshooting,
] as const;
type Page = (typeof pages)[number] | typeof ownProject;

/** The blocks that tests run, each with a text that no other block of its page has. */
export const runBlocks = {
  start: ['README.md', 'npm ci && '],
  openAndDown: ['README.md', 'npm test'],
  ownRepository: ['README.md', 'init --from'],
  stackTest: [testing, 'buy milk'],
  callWithRun: [testing, 'DEVCLUSTER_URL_WEB'],
  deployAndCheck: [scripting, 'jq -r .state'],
  restoreNewest: [scripting, '.automatic'],
  readErrorCode: [scripting, 'scale /nope'],
  listRunningApps: [jsonOutput, 'apps --json'],
  manifests: [generate, 'generate kubernetes'],
  playbook: [generate, 'ansible-playbook'],
  createRepository: [firstApp, 'git init'],
  shopConfig: [firstApp, 'runtime: process'],
  startShop: [firstApp, '127.91.15.1:8090'],
  helloServer: [firstApp, 'node:http'],
  helloDefinition: [firstApp, '"id": "/hello"'],
  deployHello: [firstApp, 'logs hello'],
  changeHello: [firstApp, 'devcluster diff'],
  killNode: [firstApp, 'node kill'],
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
  setupScript: [ownProject, 'onboard --yes'],
  runSetup: [ownProject, 'sh setup.sh'],
  vitest: [testing, 'web.spec.js'],
  ownProgram: [testing, 'exec npm start'],
  nodeTest: [testing, 'node --test'],
  mockAlias: [testing, 'https://pay.example.com: /payments'],
  mockApp: [testing, 'https://pay.example.com/charge'],
  testCommands: [ci, '$ npm test'],
  github: [ci, 'setup-node'],
  githubContainer: [ci, 'safe.directory'],
  githubAction: [ci, 'uses: OWNER/devcluster'],
  gitlab: [ci, 'when: on_failure'],
  pythonCommands: [ci, 'pip install'],
  cleanUpAfterJob: [ci, 'trap '],
  wrongPortReason: [troubleshooting, 'It listens on'],
  firstChecks: [troubleshooting, 'devcluster doctor'],
  supportBundle: [troubleshooting, 'support-bundle'],
  largeDefinition: [troubleshooting, '"id": "/large"'],
  waitingApp: [troubleshooting, 'deploy large.json'],
  crashDefinition: [troubleshooting, '"id": "/crash"'],
  crashingApp: [troubleshooting, 'crash.json'],
  crashOutput: [troubleshooting, 'logs /crash'],
} as const satisfies Record<string, readonly [Page, string]>;

/** The blocks that can't run by themselves as written, and why. */
export const notRun: readonly (readonly [page: Page, text: string, reason: string])[] = [
  [testing, 'data: true', 'is a fragment; test/integration/fixture-library.test.ts makes the same calls'],
  [testing, 'run --app', 'needs pytest; test/integration/selected-apps-in-tests.test.ts runs the option'],
  [testing, 'onlyApps', 'is a fragment; test/integration/selected-apps-in-tests.test.ts makes the same call'],
  [testing, 'globalSetup', 'is a fragment of examples/vitest, which runs'],
  [generate, 'generate compose', "names its cluster 'demo'; test/docker/compose.test.ts runs a generated file"],
  [ci, 'docker build', 'pulls its base image; test/docker/fixture.test.ts builds on a local one'],
  [productionExample, 'examples/production ~', 'writes to the home folder; the test makes its own copy'],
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
  [/\b127\.0\.0\.1:\d+/g, 'LOCALHOST'],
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

import { readFileSync } from 'node:fs';

/** The pages whose code blocks must all be run by a test or listed in `notRun`. */
export const pages = ['README.md', 'docs/apps.md', 'docs/testing.md'] as const;
type Page = (typeof pages)[number];

/** The blocks that tests run, each with a text that no other block of its page has. */
export const runBlocks = {
  start: ['README.md', 'npm ci && '],
  openAndDown: ['README.md', 'devcluster down'],
  firstApp: ['README.md', '"id": "/my-app"'],
  firstCommands: ['README.md', 'deploy my-app.json'],
  ownServer: ['README.md', 'cd {{folder}}'],
  library: ['README.md', 'startCluster'],
  guestbook: ['docs/apps.md', '"id": "/guestbook"'],
  withDatabase: ['docs/apps.md', 'catalog add'],
  debugger: ['docs/apps.md', '--inspect'],
  crashReason: ['docs/apps.md', 'exited with 3'],
  trash: ['docs/apps.md', 'trash restore'],
  setSecrets: ['docs/apps.md', 'secret set'],
  useSecrets: ['docs/apps.md', '{{secret.'],
  playbook: ['docs/apps.md', 'ansible-playbook'],
  vitest: ['docs/testing.md', 'npx vitest run'],
  nodeTest: ['docs/testing.md', 'node --test'],
  gitlab: ['docs/testing.md', 'when: on_failure'],
} as const satisfies Record<string, readonly [Page, string]>;

/** The blocks that can't run locally as written, and why. */
export const notRun: readonly (readonly [page: Page, text: string, reason: string])[] = [
  ['README.md', '"image": "node:20"', 'pulls an image from a registry'],
  ['docs/apps.md', '"image": "node:20"', 'pulls an image from a registry'],
  ['docs/apps.md', 'target add', 'needs a Marathon and a registry on other machines'],
  ['docs/testing.md', 'npm pack', 'rebuilds dist/ under the other tests; packed-package.ts packs without scripts'],
  ['docs/testing.md', 'uses: OWNER/devcluster', "needs GitHub's runners"],
  ['docs/testing.md', 'docker build', 'pulls its base image; test/docker/fixture.test.ts builds on a local one'],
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

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const page = readFileSync(new URL('../../../docs/start/installing.md', import.meta.url), 'utf8');

it('shows the version of this package', () => {
  const { name, version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));
  expect(page).toContain(`$ devcluster version\n${version}\n`);
  expect(new Set(page.match(/[\w.-]+\.tgz/g))).toEqual(new Set([`${name}-${version}.tgz`]));
});

it('allows git for the global installation, as npm 12 requires', () => {
  expect(page.match(/^npm install --global .*git\+URL/gm)).toEqual([expect.stringContaining(' --allow-git=root ')]);
});

it("allows git in a project's .npmrc, which a later `npm ci` reads too", () => {
  expect(page).toMatch(/allow-git=root.*\.npmrc.*\nnpm install --save-dev git\+URL/);
});

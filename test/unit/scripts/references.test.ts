import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { parseConfigFile } from '../../../src/config/file.ts';
import { checkRules } from '../../../src/config/rules.ts';

const readReference = (name: string) =>
  readFileSync(new URL(`../../../docs/reference/${name}`, import.meta.url), 'utf8');

const sections = readReference('devcluster-yml.md')
  .split(/^## /m)
  .slice(1)
  .map((text) => ({ heading: text.split('\n')[0]!, text, yaml: /^```yaml\n(.*?)^```/ms.exec(text)?.[1] ?? '' }));

describe.each(sections)("the section $heading of the configuration's reference", ({ heading, text, yaml }) => {
  it('has an example that is a valid configuration', () => {
    const { raw, errors } = parseConfigFile('/shop/devcluster.yml', yaml, '/shop');
    expect([...errors, ...checkRules(raw)]).toEqual([]);
    // A heading of one word is a key of the file.
    expect(Object.keys(parse(yaml))).toContainEqual(heading.includes(' ') ? expect.any(String) : heading);
  });

  it('links to the page that explains it', () => {
    expect(text).toMatch(/\]\(\.\.\/\w+\/[\w-]+\.md\)/);
  });
});

it.each([
  ['USAGE', '2'],
  ['NO_SUCH_CLUSTER', '5'],
  ['DEPLOYMENT_TIMEOUT', '7'],
  ['DEFINED_TWICE', '2'],
  ['SERVICE_FAILED', '4'],
  ['RATE_LIMITED', '3'],
  ['TRASH_FAILED', '3 or 6'],
])('lists the error %s with the exit code %s', (code, exitCode) => {
  expect(readReference('error-codes.md')).toContain(`| \`${code}\` | ${exitCode} |`);
});

it("defines each type that a signature in the library's reference uses", () => {
  const page = readReference('library.md');
  const signatures = page.match(/^```ts\n.*|^- `.*?`/gm)!.join('\n');
  const defined = page.match(/(?<=^### |^\| `)\w+/gm)!;
  const builtIn = 'AbortSignal AsyncDisposable AsyncIterable Error Exclude Omit Promise Readonly Record'.split(' ');
  // `Name` is a type parameter, and `TestProject` belongs to vitest.
  const known = [...defined, ...builtIn, 'Name', 'TestProject'];
  expect(signatures.match(/(?<![\w'])[A-Z]\w+/g)!.filter((name) => !known.includes(name))).toEqual([]);
});

// Readers copy the examples, so each must deploy without a warning, and work on Marathon 1.11 too.
// The templates are left out, since a change to one would restart its users' apps.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import type { Json } from '#support/values/map-strings';
import type { RawConfig } from '../../../src/config/types.ts';
import { toDefinitions } from '../../../src/features/definitions/definition.ts';
import { patchDocument } from '../../../src/features/definitions/patches.ts';
import { describeUnknownFields } from '../../../src/features/loading/internal/unknown-fields.ts';
import { describeUpstreamIssues } from '../../../src/features/preflight/upstream-issues.ts';
import { parseDefinitions } from '../../../src/features/preflight/workloads.ts';
import { listPublishedDefinitions } from '../../support/published-definitions.ts';
import { check } from '../features/preflight/check.ts';

const root = join(import.meta.dirname, '../../..');
const published = listPublishedDefinitions(root);
const examples = published.filter(({ file }) => !file.startsWith('templates/'));

/** These examples are about their warnings, which are listed by kind. */
const intendedWarnings: Record<string, string[]> = {
  '/large in docs/debugging/troubleshooting.md': ['resources'],
  '/big in docs/apps/deploying.md': ['constraint'],
  // These show what `init --from` solves. test/integration/production.test.ts checks what is left after that.
  '/library/api in examples/production/marathon/api.json': ['address', 'constraint', 'resources'],
  '/library/store in examples/production/marathon/store.json': ['constraint', 'port', 'role'],
  '/library/web in examples/production/marathon/web.json': ['address', 'balancer', 'constraint', 'role', 'uri'],
};

/** The pages about apps and data use the notes project. The other examples must work on a default cluster. */
const notesProject: RawConfig = parse(readFileSync(join(root, 'examples/stack/devcluster.yml'), 'utf8'));
const configOf = (file: string) => (/^(docs\/(apps|data|start)|examples\/stack)\//.test(file) ? notesProject : {});

/** Examples call these apps by name. */
const peers = published
  .filter(({ file }) => /catalog\/postgres\/docker\.yml|deploy\/quotes\.json/.test(file))
  .map(({ definition }) => definition);

function findPreflightWarnings(definition: Json, config: RawConfig) {
  const ownIds = readWorkloads(definition).map(({ id }) => id);
  const otherApps = peers.filter(({ id }) => !ownIds.includes(String(id)));
  const findings = check([...otherApps, patchDocument(definition, config.patches ?? []) as object], config);
  // The reader supplies the secrets.
  return findings.filter(({ app, kind }) => kind !== 'secret' && !otherApps.some(({ id }) => id === app));
}

async function findUpstreamWarnings(definition: Json) {
  const marathon = { info: async () => ({ marathon_config: {} }), group: async () => ({}), apps: async () => [] };
  const problems = await describeUpstreamIssues({ marathon } as never, [toDefinitions('example', definition)]);
  return problems.map(({ text }) => ({ kind: 'upstream', problem: text }));
}

function readWorkloads(definition: Json) {
  return parseDefinitions([toDefinitions('example', definition)]).workloads;
}

const cases = examples.map(
  ({ file, definition }) => [`${definition.id} in ${file}`, file, definition as Json] as const,
);

it.each(cases)('%s causes no unintended warning', async (title, file, definition) => {
  const warnings = [
    ...findPreflightWarnings(definition, configOf(file)),
    ...(await findUpstreamWarnings(definition)),
    ...describeUnknownFields(toDefinitions('example', definition)).map(({ text }) => ({
      kind: 'field',
      problem: text,
    })),
  ];
  const kinds = [...new Set(warnings.map(({ kind }) => kind))].sort();
  expect(kinds, warnings.map(({ problem }) => problem).join('\n')).toEqual(intendedWarnings[title] ?? []);
});

it('finds each example that has an intended warning', () => {
  expect(cases.map(([title]) => title)).toEqual(expect.arrayContaining(Object.keys(intendedWarnings)));
});

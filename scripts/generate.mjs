// npm run generate: writes the files that are made from the sources. With --check it only names those that are stale.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadSources } from './load-sources.mjs';
import { withPicture } from './map.mjs';
import { root } from './steps.mjs';

const { commands, commandReference, jsonSchema, schemaTypes } = await loadSources(root, [
  `export { commands } from './src/cli/commands.ts';`,
  `export { commandReference } from './src/cli/cli-docs.ts';`,
  `export { jsonSchema } from './src/config/schema.ts';`,
  `export { schemaTypes } from './src/protocols/mesos/schema-types.ts';`,
]);

/** For each file, its new text from the old one. */
const generators = {
  'docs/cli.md': () => commandReference(commands),
  'docs/development/architecture.md': withPicture,
  'schema/devcluster.schema.json': () => `${JSON.stringify(jsonSchema(), undefined, 2)}\n`,
  'src/protocols/mesos/messages.ts': () => schemaTypes(),
};

for (const [file, generate] of Object.entries(generators)) {
  const old = readFileSync(join(root, file), 'utf8');
  const text = generate(old);
  if (text === old) continue;
  if (process.argv.includes('--check')) {
    console.error(`${file} is stale: run \`npm run generate\``);
    process.exitCode = 1;
  } else {
    writeFileSync(join(root, file), text);
    console.log(`wrote ${file}`);
  }
}

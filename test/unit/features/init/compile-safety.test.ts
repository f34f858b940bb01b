/** @module-tag extended */
// Proposed steps never let old code run, and warnings have the lines for what they can't complete.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: The files are Maven's build files.
import { execSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { proposeCompileSteps } from '../../../../src/features/init/internal/compile-steps.ts';
import { listCompileWarnings } from '../../../../src/features/init/internal/compile-warnings.ts';
import { listDockerfiles } from '../../../../src/features/init/internal/dockerfiles.ts';
import { type ImageUse, matchImages } from '../../../../src/features/init/internal/images.ts';
import { skippedWithout } from '../../../support/skipped.ts';
import type { Files } from '../../cli/init-repository.ts';
import { openRepository } from './repository.ts';

async function propose(source: string, files: Files, { folder = 'web', setup = '' } = {}) {
  const repository = await openRepository({
    [`${folder}/Dockerfile`]: `FROM base:1\nCOPY ${source} /srv/\n`,
    ...files,
  });
  if (setup) execSync(setup, { cwd: repository.root });
  const use: ImageUse = {
    file: 'web.json',
    app: '/web',
    image: 'registry.example.com/web',
    names: ['web', 'web'],
    variables: [],
  };
  const matches = matchImages(repository, [use], listDockerfiles(repository), []);
  const advice = listCompileWarnings(repository, matches).map((text) => parse(text.replace(/.*\n/, '')));
  return { root: repository.root, step: proposeCompileSteps(repository, matches)[0]!, advice };
}

const pom = (id: string, rest = '') => `<artifactId>${id}</artifactId>${rest}`;
const dependency = (id: string, rest = '') => `<dependency>${pom(id, rest)}</dependency>`;
const maven = (text: string) => ({ 'web/pom.xml': pom('web', text), 'lib/pom.xml': pom('lib') });
const npm = (dependencies = {}) => ({ 'web/package.json': { scripts: { build: 'tsc' }, dependencies } });
const go = { 'web/go.mod': 'module web\n', 'web/main.go': 'package main\n' };

it.for<[string, string, Files]>([
  ['a library outside of the reactor', 'target/a.jar', maven(dependency('lib'))],
  ['a parent in another folder', 'target/a.jar', maven('<parent><relativePath>../lib</relativePath></parent>')],
  ['a property in an id', 'target/a.jar', maven(dependency('${name}'))],
  ["another repository's snapshot", 'target/a.jar', maven(dependency('x', '<version>1-SNAPSHOT</version>'))],
  ['resources in another folder', 'target/a.jar', maven('<directory>../conf</directory>')],
  ['an included build', 'build/libs/a.jar', { 'web/build.gradle': '', 'web/settings.gradle': 'includeBuild "x"' }],
  ['a local package', 'dist', npm({ lib: 'file:../lib' })],
  ['an import from another folder', 'dist', { ...npm(), 'web/src/a.ts': "import '../../lib/a';" }],
  ['a Go workspace', 'app', { ...go, 'go.work': '' }],
])('writes no inputs for %s', async ([, source, files]) => {
  expect((await propose(source, files)).step.inputs).toBeUndefined();
});

it("takes a file that a plugin's settings name as an input", async () => {
  const files = { ...maven('<configuration><spec>api.yml</spec></configuration>'), 'web/api.yml': '' };
  expect((await propose('target/a.jar', files)).step.inputs).toEqual(['web/pom.xml', 'web/api.yml']);
});

it('removes only target if `clean` would delete more', async () => {
  const { step } = await propose('target/a.jar', maven('<filesets></filesets>'));
  expect(step.before).toBe('(cd ./web && rm -rf ./target && mvn -q -DskipTests package)');
});

it.each<[string, string, object, string, string | undefined]>([
  ['its output', 'dist', { outDir: './dist/' }, '', './dist'],
  ['only its own part of a folder', 'build', { outDir: 'build/js' }, '', './build/js'],
  ["no other program's folder", 'dist', { outDir: 'lib' }, '', undefined],
  ['no copied subfolder, which a bundler may write', 'dist/public', { outDir: 'dist' }, '', undefined],
  ['its output, named after a path', 'lib', { rootDir: './src', outDir: 'lib' }, '', './lib'],
  [
    'its output, named after a comment',
    'lib',
    {},
    `printf '{/*\\n"outDir": "old"\\n*/ "outDir": "lib"}' >web/tsconfig.json`,
    './lib',
  ],
  ['no folder of a comment', 'dist', {}, `echo '{/* "outDir": "dist" */}' >web/tsconfig.json`, undefined],
  ['no single file', 'dist/config.json', { outDir: 'dist' }, '', undefined],
  ['nothing if it is incremental', 'dist', { outDir: './dist', incremental: true }, '', undefined],
  ['no folder with other files', 'dist', { outDir: 'dist' }, 'mkdir web/dist; touch web/dist/key.pem', undefined],
  [
    'its output, whatever a link leads to',
    'dist',
    { outDir: 'dist' },
    'mkdir web/dist; ln -s .. web/dist/a.js',
    './dist',
  ],
])("TypeScript's step removes %s", async (_, source, compilerOptions, setup, removed) => {
  const { step } = await propose(source, { ...npm(), 'web/tsconfig.json': { compilerOptions } }, { setup });
  expect(/rm -rf (\S+)/.exec(step.before)?.[1]).toBe(removed);
});

it('builds once for two outputs', async () => {
  const { step } = await propose('dist dist/a.js', { ...npm(), 'web/tsconfig.json': { outDir: 'dist' } });
  expect(step.before.match(/rm -rf|run build/g)).toEqual(['rm -rf', 'run build']);
});

it("doesn't let Maven clean a build folder other than target", async () => {
  expect((await propose('target/a.jar', maven('<build><directory>out</directory></build>'))).step.before).not.toContain(
    'clean',
  );
});

it.skipIf(skippedWithout('git', 'tracked outputs'))(
  'leaves a step that deletes tracked files to the user',
  async () => {
    const setup = 'mkdir web/target && touch web/target/a.jar && git init -q && git add -f .';
    const { step, advice } = await propose('target/a.jar', maven(''), { setup });
    expect([step.isKnownGoal, advice]).toEqual([false, [{ before: step.before }]]);
  },
);

it('says how to install a library first', async () => {
  const { step, advice } = await propose('target/a.jar', maven(dependency('lib')));
  expect(advice).toEqual([{ before: `(cd ./lib && mvn -q -DskipTests clean install) && ${step.before}` }]);
});

it('offers the Go program for a folder of its name, unless the Dockerfile compiles it', async () => {
  expect((await propose('web', go)).advice).toMatchObject([
    { context: 'web', before: expect.stringContaining('-o ./web .') },
  ]);
  expect((await propose('web /src\nRUN go build -o', go)).advice).toEqual([]);
});

it.for([
  ['pom.xml', 'mvn', 'target'],
  ['build.gradle', 'gradle', 'build/libs'],
])('gathers the archive of %s and the files beside the Dockerfile', async ([file, tool, output]) => {
  const folder = 'src/main/docker';
  const { root, advice } = await propose('*.jar start.sh', { [file!]: '', [`${folder}/start.sh`]: '' }, { folder });
  execSync(`${tool}() { mkdir -p ${output}; touch ${output}/a.jar; }; ${advice[0].before}`, { cwd: root });
  expect(readdirSync(join(root, advice[0].context))).toEqual(['Dockerfile', 'a.jar', 'start.sh']);
});

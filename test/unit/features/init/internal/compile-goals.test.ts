// The goals of build tools that `init --from` proposes for an output.
import { describe, expect, it } from 'vitest';
import { proposeNpmGoal } from '../../../../../src/features/init/internal/compile-goals.ts';
import { proposeGradleGoal, proposeSbtGoal } from '../../../../../src/features/init/internal/compile-jvm.ts';
import { proposeMavenGoal } from '../../../../../src/features/init/internal/compile-maven.ts';
import { openProject } from '../../../../../src/features/init/internal/compile-project.ts';
import type { Files } from '../../../cli/init-repository.ts';
import { openRepository } from '../repository.ts';

const open = async (files: Files) => openProject(await openRepository(files));

describe("npm's script `build`", () => {
  it.for<[object, string, boolean | undefined]>([
    [{ build: 'react-scripts build' }, 'build', false],
    [{ build: 'react-scripts build' }, 'dist', undefined],
    [{ test: 'tsc' }, 'dist', undefined],
    [{ build: 'tsc && ./upload' }, 'dist', true],
    [{ build: 'tsc', prebuild: './upload' }, 'dist', true],
    [{ build: 'tsc', postbuild: './upload' }, 'dist', true],
  ])('in %j, for %s, may do anything: %s', async ([scripts, output, isScript]) => {
    const goal = proposeNpmGoal(await open({ 'package.json': { scripts } }), '.', output);
    expect(goal && Boolean(goal.isScript)).toBe(isScript);
  });

  it.for<Files>([{ 'ui/.yarnrc.yml': '' }, { 'pnpm-workspace.yaml': '' }, { 'package.json': { workspaces: [] } }])(
    "isn't proposed beside %j",
    async (files) => {
      const project = await open({ 'ui/package.json': { scripts: { build: 'tsc' } }, ...files });
      expect(proposeNpmGoal(project, 'ui', 'dist')).toBeUndefined();
    },
  );
});

it('takes only the build file of a Maven parent as an input, and nothing of an unrelated module', async () => {
  const pom = (id: string, rest = '') => `<artifactId>${id}</artifactId>${rest}`;
  const packaging = '<packaging>pom</packaging>';
  const project = await open({
    'pom.xml': pom('shop', `${packaging}<module>web</module><module>api</module><module>base</module>`),
    'web/pom.xml': `<parent>${pom('shop')}</parent>${pom('web')}`,
    'api/pom.xml': pom('api'),
    'base/pom.xml': pom('base', packaging),
  });
  expect(new Set(proposeMavenGoal(project, 'web', 'target/web.jar')?.inputs)).toEqual(
    new Set(['web/pom.xml', 'pom.xml', 'base/pom.xml', '.mvn', 'web/src']),
  );
});

describe('Gradle', () => {
  it.for([
    ['project(":shared")', false],
    ['project(":shared"); project(":renamed")', true],
    ['projects.shared', true],
  ] as const)('with the dependency %s has the whole build as an input: %s', async ([dependency, isWhole]) => {
    const project = await open({
      'settings.gradle.kts': '',
      'web/build.gradle': dependency,
      'shared/build.gradle': '',
    });
    const goal = proposeGradleGoal(project, 'web', 'build/libs/web.jar');
    expect([goal?.folder, goal?.inputs?.includes('.')]).toEqual(['.', isWhole]);
  });

  it("isn't proposed for another tool's output", async () => {
    expect(proposeGradleGoal(await open({ 'build.gradle': '' }), '.', 'dist')).toBeUndefined();
  });
});

it.for([
  ['target/universal/stage', ''],
  ['target/scala-2.12/web.jar', 'sbt-native-packager'],
  ['dist', 'sbt-assembly'],
] as const)("doesn't propose sbt for %s with the plugins %j", async ([output, plugins]) => {
  expect(proposeSbtGoal(await open({ 'project/plugins.sbt': plugins }), '.', output)).toBeUndefined();
});

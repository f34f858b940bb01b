import { expect, test } from 'vitest';
import { listSources, parseInstructions } from '../../../../src/features/builds/dockerfile-syntax.ts';

const listSourcesOf = (lines: string[], args: Record<string, string>) =>
  listSources(parseInstructions(lines.join('\n')), args);

// docs.docker.com/reference/dockerfile, "ARG": the default applies "if there is no value passed at build-time".
test('replaces the default of ARG by an empty build argument', () => {
  expect(listSourcesOf(['ARG SUFFIX=-dev', 'COPY app$SUFFIX.jar /'], { SUFFIX: '' })).toEqual(['app.jar']);
});

test('sets an ARG without a default to an empty build argument', () => {
  expect(listSourcesOf(['ARG SUFFIX', 'COPY app$SUFFIX.jar /'], { SUFFIX: '' })).toEqual(['app.jar']);
});

test('uses the default of ARG without a build argument', () => {
  expect(listSourcesOf(['ARG SUFFIX=-dev', 'COPY app$SUFFIX.jar /'], {})).toEqual(['app-dev.jar']);
});

test("doesn't apply build arguments to ENV", () => {
  expect(listSourcesOf(['ENV SUFFIX=-dev', 'COPY app$SUFFIX.jar /'], { SUFFIX: '' })).toEqual(['app-dev.jar']);
});

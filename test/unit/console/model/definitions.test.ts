import { CompletionContext } from '@codemirror/autocomplete';
import { json } from '@codemirror/lang-json';
import type { Diagnostic } from '@codemirror/lint';
import { EditorState } from '@codemirror/state';
import { describe, expect, it } from 'vitest';
import { completeDefinition } from '../../../../src/console/editor/completion.ts';
import { findFieldRange } from '../../../../src/console/editor/json-paths.ts';
import { lintDefinition } from '../../../../src/console/editor/lint.ts';
import { formatDefinition, locateIdConflict } from '../../../../src/console/model/definitions.ts';

const stateOf = (doc: string) => EditorState.create({ doc, extensions: [json()] });

it('a definition is shown as a user would have written it', () => {
  const answer = {
    backoffFactor: 1.15,
    id: '/web',
    mem: 128,
    killSelection: 'OLDEST_FIRST',
    cmd: 'run',
    env: {},
    tasks: [],
    version: '2026-01-01T00:00:00.000Z',
  };
  expect(JSON.parse(formatDefinition(answer))).toEqual({
    id: '/web',
    cmd: 'run',
    mem: 128,
    killSelection: 'OLDEST_FIRST',
  });
  expect(formatDefinition(answer)).toMatch(/^{\n {2}"id": .*\n {2}"cmd"/);
});

describe('what the server refuses is shown', () => {
  const text = '{"id": "/web", "healthChecks": [{"path": "/"}, {"path": 7}]}';
  it.each([
    ['/healthChecks(1)/path', '7'],
    ['/healthChecks(1)/protocol', '{"path": 7}'],
    ['/id', '"/web"'],
    ['/cmd', '{'],
    ['/', '{'],
  ])('of %s at %s', (path, shown) => {
    const { from, to } = findFieldRange(stateOf(text), path);
    expect(text.slice(from, to)).toBe(shown);
  });
});

it.each([
  ['{"id": "/a", "cpu": 1}', 'warning', '1', "Marathon ignores 'cpu' of /a, did you mean cpus?"],
  ['{"id": "/a", "id": "/b"}', 'error', '"', "duplicate key 'id'"],
  ['{"id": "/a",}', 'error', ',', "there is a comma before '}'"],
])('the editor marks what is wrong in %s', (text, severity, marked, message) => {
  const [{ from, to, ...found }, ...others] = lintDefinition(stateOf(text)) as [Diagnostic, ...Diagnostic[]];
  expect([found, text.slice(from, to), others]).toEqual([{ severity, message }, marked, []]);
});

describe('the editor offers', () => {
  /** `|` is where the cursor is. */
  const offers = (text: string) => {
    const state = stateOf(text.replace('|', ''));
    return completeDefinition(new CompletionContext(state, text.indexOf('|'), true))?.options.map(({ label }) => label);
  };

  it('members that are missing', () => {
    const found = offers('{"id": "/web", "|"}');
    expect(found).toContain('"cmd"');
    expect(found).not.toContain('"id"');
  });

  it('those of the object that is being written', () => {
    expect(offers('{"healthChecks": [{"protocol": "HTTP", |}]}')).toContain('"path"');
    expect(offers('{"healthChecks": [{"protocol": "HTTP", |}]}')).not.toContain('"cmd"');
  });

  it('values if there are only a few', () => {
    expect(offers('{"healthChecks": [{"protocol": "|"}]}')).toContain('"MESOS_HTTP"');
    expect(offers('{"container": {"type": |}}')).toEqual(['"MESOS"', '"DOCKER"']);
  });

  it('nothing where users choose the names', () => {
    expect(offers('{"env": {"|"}}')).toBeUndefined();
  });
});

it.each([
  ['/groups(1)', 'Groups and Applications may not have the same identifier.', '/id'],
  ['/', 'Applications and Pods may not share the same id', '/id'],
  ['/', 'Dependency graph has cyclic dependencies.', '/'],
])('shows the error at %s, %j, at %s', (path, error, expected) => {
  expect(locateIdConflict({ path, errors: [error] }).path).toBe(expected);
});

import { expect, it } from 'vitest';
import { splitShellCommands } from '../../../src/text/shell-commands.ts';

it.each([
  ['a 1 && b 2\nc', [['a', '1'], ['b', '2'], ['c']]],
  [`a 'x; y' "z"w`, [['a', 'x; y', 'zw']]],
  ['a \\\n  --long x\\;y', [['a', '--long', 'x\\;y']]],
  ['a x>out 2>&1 <in', [['a', 'x']]],
  ['(cd x; a) | b', [['cd', 'x'], ['a'], ['b']]],
  ['sqlplus user/p(a>ss@db.example.com/x', [['sqlplus', 'user/p(a>ss@db.example.com/x']]],
  ['echo ${ "', [['echo', '${']]],
])('splits %j', (script, commands) => {
  expect(splitShellCommands(script).filter((words) => words.length > 0)).toEqual(commands);
});

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { redact, redactAll } from '../../../src/secrets/mask.ts';

/** In these commands, `X` stands for a secret. All other words must stay. */
const fill = (command: string, secret: string) => command.replaceAll('X', secret);

it.each([
  'redis-cli --no-auth-warning -a X ping',
  'redis-cli --no-auth-warning -h cache -p 6379 -a X',
  '/usr/bin/valkey-cli -a X --no-auth-warning ping',
  'serve --auth -p X',
  'serve --auth -u anna:X',
  'mysql -h db -pX shop',
  'mkdir -p data --token X',
  'initdb --auth-local and -p 5432 mysql -pX',
])('removes the same words from a string and an array: %s', (command) => {
  const [text, expected] = [fill(command, 'hunter'), fill(command, '(removed)')];
  expect(redact({ cmd: text, args: text.split(' ') })).toEqual({ cmd: expected, args: expected.split(' ') });
});

it.each([
  'sh -c "redis-cli -a X" && echo "done"',
  `couldn't run 'redis-cli' '-a' X`,
  'mysql -e "select 1; select 2" -pX',
  'redis-cli 2>&1 -a X; ls -a data',
  'redis-cli \\\n  -a \\\n  X',
  '{"cmd":"redis-cli -a X","level":"info"}',
  String.raw`{"cmd":"redis-cli\t-a\tX ping"}`,
  '{"argv":["redis-cli","-p","6379","-a","X","ping"],"flag":"-p","level":"info"}',
  String.raw`{"line":"[\"redis-cli\",\"-a\",\"X\"]"}`,
  "Command '['redis-cli', '-a', 'X']' failed",
])('removes only the secret from %s', (text) => {
  expect(redact(fill(text, 'hunter'))).toBe(fill(text, '(removed)'));
});

it.each(
  [
    'x --auth --token mysql -phunter',
    String.raw`{"cmd":"redis-cli -a \"two hunter\" ping"}`,
    String.raw`sh -c 'mysql '\''-ptwo hunter'\'''`,
    String.raw`sh -c 'redis-cli -a '\'',two hunter'\'''`,
    ['sh', '-c', 'redis-cli --no-auth-warning -a "two hunter"'],
    ['serve', '--password=two hunter'],
    { shell: false, value: 'redis-cli', arguments: ['-a', 'hunter'] },
  ].map((content) => [content]),
)('leaves no part of the secret in %j', (content) => {
  expect(JSON.stringify(redact(content))).not.toContain('hunter');
});

it('recognises an option whose name contains a known secret', () => {
  expect(redact('serve --password hunter', ['password'])).toBe('serve --(removed) (removed)');
});

it('leaves a quoted command whose secret has been removed as it is', () => {
  const content = 'unhealthy: `redis-cli -a (removed)`: exited with 1';
  expect(redactAll([content], [])).toEqual([{ content, removed: 0 }]);
});

it('redacts a command alike as a string and as an array', () => {
  const programs = ['redis-cli', 'mysql', 'sshpass', 'mkdir', 'curl'];
  const options = ['-a', '-p', '-u', '-h', '--auth', '--token', '--no-auth-warning', '--auth-local', '--user'];
  const values = ['hunter', '-phunter', 'anna:hunter', '--token=hunter', '5432', '1000:1000', 'and'];
  const commands = fc.array(fc.constantFrom(...programs, ...options, ...values), { maxLength: 8 });
  fc.assert(
    fc.property(commands, (words) => {
      expect(redact(words.join(' '))).toBe(redact(words).join(' '));
    }),
    { seed: 1, numRuns: 2000 },
  );
});

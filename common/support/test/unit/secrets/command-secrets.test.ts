import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitCommandLines } from '../../../src/secrets/command-secrets.ts';
import { maskSecrets } from '../../../src/secrets/mask.ts';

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
  'mysql -P3306 -pX',
  'curl -su admin:X localhost',
  'java --spring.datasource.password X --db.password X',
  'env OPTS=--password X',
  'serve -u test -p X',
])('removes the same words from a string and an array: %s', (command) => {
  const [text, expected] = [fill(command, 'hunter'), fill(command, '(removed)')];
  expect(maskSecrets({ cmd: text, args: text.split(' ') })).toEqual({ cmd: expected, args: expected.split(' ') });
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
  "redis-cli -h $(hostname -i | cut -d' ' -f1) -a X ping | grep -a PONG",
  'reply=$(redis-cli -a X ping | grep -a PONG)',
  'started\nserve --password\n\n  X\nstopped',
  'started\nmysql -e "select 1\nfrom a\nlimit 1" -pX\nls -plain',
  'started\nmkdir \\\n  -p data\nredis-cli \\\n  -h cache \\\n  -a X\nls -a data',
  '[\n  "--password",\n  "X"\n]',
])('removes only the secret from %s', (text) => {
  expect(maskSecrets(fill(text, 'hunter'))).toBe(fill(text, '(removed)'));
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
    ['docker', 'run', '-e', 'PASSWORD=two hunter'],
    ['mysql', '-ptwo hunter'],
    ['curl', '-uanna:two hunter'],
    'started\nserve --password "one\ntwo\nhunter"',
    "couldn't run mysql -p'one\ntwo\nhunter'",
    'redis-cli -u redis://hunter@localhost:6379',
    'redis-cli -u redis://hunter&2@localhost:6379',
    'redis-cli -u redis://anna:hunter@localhost:6379',
    'curl -u anna://hunter',
    'mysql -Phunter',
    'serve -u "test" -p /hunter',
  ].map((content) => [content]),
)('leaves no part of the secret in %j', (content) => {
  expect(JSON.stringify(maskSecrets(content))).not.toContain('hunter');
});

it.each([
  [['sh', '-c', 'AUTH_MODE=X node server.js']],
  [['auth_mode=X level=fatal msg=listen tcp :8080: bind: address already in use']],
  [['-user not found: please create it', '-user: not found']],
  [['starting mysql', '-plugin loaded x y']],
])('keeps the other words of the scripts or lines %j', (lines) => {
  expect(maskSecrets(lines.map((line) => fill(line, 'oidc')))).toEqual(lines.map((line) => fill(line, '(removed)')));
});

it.each([
  'pg_isready -h $HOST -p $PGPORT',
  `redis-cli -p \${PORT_REDIS}`,
  'redis-cli -u redis://localhost:6379 ping',
  'redis-cli -u redis://$HOST:$PORT0/1 ping',
  'redis-cli --no-auth-warning info',
  'mysql -P3306',
  'test -p /tmp/f',
])('shows a command without a secret as a string and as an array: %s', (cmd) => {
  const app = { cmd, args: cmd.split(' ') };
  expect(maskSecrets(app)).toEqual(app);
});

it.each([
  'pg_isready -p "$PORT0"',
  'docker run --name mongo -p27017:27017 mongo',
  'mysql -P "3306"',
  'ps -p $(cat pid)',
  'true && ps -p "$(cat pid)"',
  'if [ -p /tmp/f ]; then true; fi',
  'redis-cli -a "$REDIS_PASSWORD" ping',
  `serve --token \${key}`,
])('shows the script %s, also in a sentence', (script) => {
  const texts = { script, sentence: `unhealthy: \`${script}\`: exited with 1` };
  expect(maskSecrets(texts)).toEqual(texts);
});

it.each([
  'pa$$word',
  "'$ecret'",
  '$ecret',
  '$ECRET1',
  "'$TOP_SECRET'",
  '$PORT0x',
  '$PASSPORT1',
  `\${PW:-hunter}`,
  '"1234"',
])('takes %s for a password', (password) => {
  expect(maskSecrets(`sshpass -p ${password} ssh`)).toBe('sshpass -p (removed) ssh');
});

it('takes a quoted number for a password, whatever the program is', () => {
  expect(maskSecrets('serve -p "1234"')).toBe('serve -p (removed)');
});

it.each(['/usr/bin/env', '--set', 'MODE=dev'])('removes a whole passphrase that is assigned after %s', (word) => {
  expect(maskSecrets([word, 'DB_PASSWORD=correct horse', 'x'])).toEqual([word, 'DB_PASSWORD=(removed)', 'x']);
});

it('removes an argument that looks like a variable, since no shell expands it', () => {
  expect(maskSecrets(['serve', '--password', '$TOP_SECRET'])).toEqual(['serve', '--password', '(removed)']);
});

it('splits only the lines of a log that may have a secret', () => {
  const request = '{"user-agent":"curl","x-auth-token":null}\n';
  const log = `${request}{"cmd":"serve -p hunter"}\n${request}couldn't run -p 80\n${request}`;
  const lines = [...splitCommandLines(log)].map((words) => log.slice(words[0]!.start, words.at(-1)!.end));
  expect(lines).toEqual([expect.stringMatching(/^{"cmd.*$/), "couldn't run -p 80"]);
});

it('recognises an option whose name contains a known secret', () => {
  expect(maskSecrets('serve --password hunter', { known: ['password'] })).toBe('serve --(removed) (removed)');
});

it('leaves a quoted command whose secret has been removed as it is', () => {
  const content = 'unhealthy: `redis-cli -a (removed)`: exited with 1';
  expect(maskSecrets(content)).toBe(content);
});

it('redacts a command alike as a string and as an array', async () => {
  const programs = ['redis-cli', 'mysql', 'sshpass', 'mkdir', 'curl'];
  const options = ['-a', '-p', '-u', '-h', '--auth', '--token', '--no-auth-warning', '--auth-local', '--user'];
  const values = ['hunter', '-phunter', 'anna:hunter', '--token=hunter', '5432', '1000:1000', 'and'];
  const commands = fc.array(fc.constantFrom(...programs, ...options, ...values), { maxLength: 8 });
  await fc.assert(
    fc.property(commands, (words) => {
      expect(maskSecrets(words.join(' '))).toBe(maskSecrets(words).join(' '));
    }),
    { seed: 1, numRuns: 2000 },
  );
});

import { expect, it } from 'vitest';
import { readLogLevel } from '../../../../src/console/model/log-level.ts';

it.each([
  ['2026-01-05 10:00:00 ERROR [main] no connection', 'error'],
  ['2026/01/05 10:00:00 [error] 7#7: open() failed', 'error'],
  ['time=10:00 level=warn msg="slow query"', 'warning'],
  ['{"level":50,"msg":"no cart"}', 'error'],
  ['{"level":"warning","msg":"retrying"}', 'warning'],
  ['W0105 10:00:00.000 1 main.go:5] retrying', 'warning'],
  ["TypeError: Cannot read properties of undefined (reading 'cart')", 'error'],
  ['Traceback (most recent call last):', 'error'],
  ['    at Server.emit (node:events:524:28)', 'error'],
  ['(node:7) DeprecationWarning: use another function', 'warning'],
  ['/bin/sh: 1: gunicorn: not found', 'error'],
  [`{"message":"${'x'.repeat(300)}","level":"ERROR"}`, 'error'],
  ['app.py:3: DeprecationWarning: use another function', 'warning'],
  ['npm error code ENOENT', 'error'],
  ['error Command failed with exit code 1.', 'error'],
  ['{"level":"error","config":{"level":"debug"}}', 'error'],
  ['ERROR RuntimeWarning: overflow', 'error'],
  ['app.py:3: UserWarning: DEBUG is on', 'warning'],
  ['ERROR:root: UserWarning: overflow', 'error'],
  ['PHP Warning:  Undefined variable $cart', 'warning'],
  ['Fatal Python error: init_fs_encoding', 'error'],
  ['Error connecting to database: refused', 'error'],
  ['Error fetching user: 404 Not Found', 'error'],
  ['npm error statusCode: 404', 'error'],
  ['Trace id abc: ERROR no cart', 'error'],
  ['Error log: /var/log/shop.log', undefined],
  ['error count: 0', undefined],
  ['Error handler registered', undefined],
  ['Error count: 0', undefined],
  ['LOG_LEVEL=ERROR', undefined],
  ['Log level set to WARN', undefined],
  ['response:200', undefined],
  ['INFO the last ERROR was an hour ago', undefined],
  ['GET /error 200', undefined],
  ['0 errors found', undefined],
])('reads the level of `%s`', (line, level) => {
  expect(readLogLevel(line)).toBe(level);
});

it('gives an indented line the level of the line before', () => {
  expect(readLogLevel('    logger.log(logging.INFO, cart)', 'error')).toBe('error');
  expect(readLogLevel(' INFO [main] recovered', 'error')).toBeUndefined();
  expect(readLogLevel('  2026-01-01 [INFO] ok', 'error')).toBeUndefined();
  expect(readLogLevel('listening', 'error')).toBeUndefined();
});

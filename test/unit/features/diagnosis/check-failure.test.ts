import { expect, it } from 'vitest';
import {
  type CheckFailure,
  type CheckWait,
  withCheckFailure,
} from '../../../../src/features/diagnosis/check-failure.ts';

const wait: CheckWait = { kind: 'starting', reason: { type: 'health-check', check: 'GET /' }, awaits: 'GET /' };

it.each<[CheckFailure, string]>([
  [{ type: 'refused', port: 'container port 8080' }, 'GET / finds nothing that listens on container port 8080'],
  [{ type: 'status', status: 503 }, 'GET / answers 503'],
  [{ type: 'other', response: 'timed out' }, 'GET / timed out'],
])('keeps the text of `awaits` in JSON output for %j', (failure, awaits) => {
  expect(withCheckFailure(wait, failure).awaits).toBe(awaits);
});

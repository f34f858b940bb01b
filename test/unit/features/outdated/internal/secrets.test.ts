import { expect, it } from 'vitest';
import { findOutdatedSecrets } from '../../../../../src/features/outdated/internal/secrets.ts';
import { buildAppInfo } from '../../../../support/builders.ts';

const [before, changedAt, after] = ['2026-01-01T09:00:00Z', '2026-01-01T10:00:00Z', '2026-01-01T11:00:00Z'];

function findForTasksLaunchedAt(...times: string[]) {
  const app = {
    id: '/web',
    env: { TOKEN: { secret: 'token' } },
    secrets: { token: { source: 'api-token' } },
    tasks: times.map((stagedAt) => ({ stagedAt })),
  };
  return findOutdatedSecrets([{ name: 'api-token', changedAt }], [buildAppInfo(app)], []);
}

it("names an app while one of its tasks has a secret's old value", () => {
  expect(findForTasksLaunchedAt(after, before)).toEqual([{ app: '/web', secrets: ['api-token'] }]);
});

it("doesn't name an app whose tasks have all restarted", () => {
  expect(findForTasksLaunchedAt(after, after)).toEqual([]);
});

it("doesn't name an app without tasks", () => {
  expect(findForTasksLaunchedAt()).toEqual([]);
});

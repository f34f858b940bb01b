import { expect, it } from 'vitest';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { startStubServer } from '../../support/stub-server.ts';

it('leaves interceptions out of the activity log', async () => {
  const entries = [{ type: 'interception' }, { type: 'crash' }];
  const marathon = createMarathonClient({ urls: [await startStubServer(() => ({ json: { entries } }))] });
  for (const activity of [await marathon.activity({}), await marathon.clearActivity('/')])
    expect(activity?.entries).toEqual([{ type: 'crash' }]);
});

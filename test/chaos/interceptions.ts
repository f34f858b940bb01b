import { once } from 'node:events';
import { createServer } from 'node:http';
import * as fc from 'fast-check';
import { interceptForIde, signalAndWait } from '../support/interception.ts';
import { isWhole, type Known, type Step, step } from './known.ts';
import { bringAway } from './nodes.ts';
import { seesEverything } from './sights.ts';
import type { User } from './user.ts';

/** Apps that run on the user's machine for a while. */

const kinds = ['checked', 'apart', 'data'] as const;
const faults = ['kill', 'pause', 'partition', 'stop'] as const;
const leaders = ['marathon', 'mesos-master', 'nothing'] as const;

interface Plan {
  kind: (typeof kinds)[number];
  /** The node that is lost during the interception, by what it leads. */
  loss: { fault: (typeof faults)[number]; leader: (typeof leaders)[number] } | undefined;
  signal: 'SIGINT' | 'SIGKILL';
}

interface ListedApp {
  tasks: { state: string; host: string; ports: number[] }[];
}

/** Queries Marathon, since `apps` waits several seconds for a paused node. */
const findApp = async (user: User, id: string) =>
  (await user.asks<{ app?: ListedApp }>('MARATHON_URL', `/v2/apps${id}`)).app;

/** Checks that every instance of the app leads to the local program. */
function seesLocalProgram(known: Known, user: User, id: string): Promise<void> {
  return user.sees(`the interception of ${id}`, async () => {
    const tasks = (await findApp(user, id))?.tasks.filter(({ state }) => state === 'TASK_RUNNING') ?? [];
    const bodies = await Promise.all(tasks.map(({ host, ports }) => user.request('GET', `http://${host}:${ports[0]}`)));
    const count = bodies.filter((body) => body === 'local').length;
    return count === known.runs.get(id)?.instances ? undefined : `${count} instances lead to the local program`;
  });
}

export function intercept({ kind, loss, signal }: Plan): Step {
  const id = `/${kind}/app`;
  const text = `intercept ${kind}, ${loss ? `${loss.fault} the node that leads ${loss.leader}, ` : ''}and send ${signal}`;
  const isPossible = (known: Known) => isWhole(known) && known.runs.has(id);
  return step(text, isPossible, async (known, user) => {
    const { command, variables } = await interceptForIde(user.workspace, id);
    const server = createServer((_request, response) => response.end('local'));
    try {
      // This process can't listen in the namespaces of a laptop, so there only the app's return is checked.
      await once(server.listen(Number(variables.PORT0), variables.HOST), 'listening');
      if (!user.laptop) await seesLocalProgram(known, user, id);
      if (loss) await bringAway(known, user, loss.fault, loss.leader);
      // An app with data waits for its node.
      if (loss && !user.laptop && kind !== 'data') await seesLocalProgram(known, user, id);
    } finally {
      await signalAndWait(command, signal);
      server.close().closeAllConnections();
    }
    await seesEverything(known, user);
  });
}

export const intercepting: fc.Arbitrary<Step> = fc
  .record({
    kind: fc.constantFrom(...kinds),
    loss: fc.option(fc.record({ fault: fc.constantFrom(...faults), leader: fc.constantFrom(...leaders) }), {
      nil: undefined,
    }),
    signal: fc.constantFrom('SIGINT', 'SIGKILL'),
  })
  .map(intercept);

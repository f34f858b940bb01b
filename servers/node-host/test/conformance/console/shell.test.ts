import { afterEach, expect, it } from 'vitest';
import {
  commandTask,
  framework,
  makeWorkDir,
  startAgent,
  startFakeMaster,
} from '#mesos/test/conformance/agent/harness';
import { eventually } from '#test/support/eventually';
import { cleanUp, cleanUps, openTerminal, startConsole, startMaster } from './harness.ts';

afterEach(cleanUp);

it('a page opens a shell in a task, as large as its window', async () => {
  const work = await makeWorkDir();
  cleanUps.push(() => work.remove());
  const link = await startFakeMaster();
  cleanUps.push(() => link.close());
  const agent = await startAgent(link, work.path);
  cleanUps.push(() => agent.service.stop());
  await agent.service.ready;
  link.send({ type: 'LAUNCH', framework: framework(), task: commandTask('t', 'GREETING=hello exec sleep 100') });
  const { container_status } = await link.update('t', 'TASK_RUNNING');

  const master = await startMaster();
  master.slaves = [{ id: 'S0', hostname: 'node-1', pid: `slave(1)@127.0.0.1:${agent.port}` }];
  master.tasks = [{ id: 't', slave_id: 'S0', state: 'TASK_RUNNING', statuses: [{ container_status }] }];
  const { url } = await startConsole({ mesos: [master.url] });

  const terminal = openTerminal(url, 't');
  terminal.socket.once('open', () => {
    terminal.socket.send(JSON.stringify({ resize: [101, 33] }));
    terminal.socket.send(
      Buffer.from('until [ "$(stty size)" = "33 101" ]; do :; done; echo "in $MESOS_EXECUTOR_ID"\n'),
    );
  });
  await eventually(() => expect(terminal.shown).toContain('in t\r\n'));
  terminal.socket.send(Buffer.from('echo "caf""é $LANG"\n'));
  await eventually(() => expect(terminal.shown).toContain('café C.UTF-8'));
  terminal.socket.send(Buffer.from('exit 7\n'));
  await eventually(() => expect(terminal.said).toEqual([{ exit: 7 }]));

  const cut = openTerminal(url, 't');
  await eventually(() => expect(cut.shown).toContain('$ '));
  await agent.service.stop();
  await eventually(() => expect(cut.socket.readyState).toBe(cut.socket.CLOSED));
  expect(cut.said).toEqual([]);

  const none = openTerminal(url, 'other');
  await eventually(() => expect(none.said).toEqual([{ error: "The task 'other' is not running" }]));
});

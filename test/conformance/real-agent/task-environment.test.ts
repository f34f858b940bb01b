import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { printUpstreamEnvironmentScript } from '../../../src/runtime/docker/task-exec.ts';
import { shells } from '../../support/shells.ts';

/** A made-up process table, as an upstream agent's container sees it. */
let proc: string;
const taskEnvironment = 'GREETING=two\nlines\0MESOS_TASK_ID=web.1\0PORT0=31000\0';

beforeAll(() => {
  proc = mkdtempSync(join(tmpdir(), 'proc table-'));
  const addProcess = (pid: string, parent: string, environment: string, namespace = 'agent') => {
    mkdirSync(join(proc, pid, 'ns'), { recursive: true });
    writeFileSync(join(proc, namespace), '');
    symlinkSync(join(proc, namespace), join(proc, pid, 'ns/mnt'));
    writeFileSync(join(proc, pid, 'status'), `Pid:\t${pid}\nPPid:\t${parent}\n`);
    writeFileSync(join(proc, pid, 'environ'), environment);
  };
  addProcess('self', '1', '');
  addProcess('10', '1', 'MESOS_TASK_ID=web.1\0OTHER=cluster\0', 'other');
  addProcess('100', '91', `${taskEnvironment}CHILD=yes\0`);
  addProcess('11', '1', 'MESOS_TASK_ID=web.10\0');
  addProcess('90', '1', 'MESOS_EXECUTOR_ID=web.1\0');
  addProcess('91', '90', taskEnvironment);
});
afterAll(() => rmSync(proc, { recursive: true }));

it.each(shells)("$name prints the environment of a task's first process, and nothing for an unknown task", (shell) => {
  const [program, ...words] = shell.command;
  const print = (taskId: string) => {
    const { stdout, stderr } = spawnSync(program, [...words, '-c', printUpstreamEnvironmentScript, 'sh', taskId, proc]);
    return `${stdout}${stderr}`;
  };
  expect(print('web.1')).toBe(taskEnvironment);
  expect(print('web.2')).toBe('');
});

import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { wrapToSignalTree } from '../../../../src/embedded/mesos-agent/docker/signal-tree.ts';
import { skipped } from '../../../support/skipped.ts';

const hasGnuEnv = spawnSync('env', ['--default-signal', 'true']).status === 0;

it.skipIf(skipped(hasGnuEnv, 'signals of a wrapped command', "it needs GNU's env"))(
  'lets a wrapped command trap SIGINT, and keeps its exit code',
  () => {
    const [program = '', ...args] = wrapToSignalTree(['sh', '-c', 'trap "exit 42" INT; kill -INT $$; exit 1']);
    expect(spawnSync(program, args).status).toBe(42);
  },
);

// A deployment waits until tasks without a health check have stayed up for a second, and several times as long on a busy
// machine. These checks spare that wait. They keep the default interval of a minute, since each probe starts a process.

/** Creates the `healthChecks` of an app that is healthy as soon as a command succeeds in its sandbox. */
export function createHealthChecks(condition = 'true'): object[] {
  return [{ protocol: 'COMMAND', command: { value: repeatUntil(condition) }, delaySeconds: 0 }];
}

/** Creates the same `healthCheck` for a container of a pod. */
export function createContainerCheck(condition = 'true'): object {
  return { exec: { command: { shell: repeatUntil(condition) } }, delaySeconds: 0 };
}

/** Creates the fields of an app that is healthy once it has run a script, and then sleeps. */
export function sleepAfter(script: string): { cmd: string; healthChecks: object[] } {
  return {
    cmd: `${script}; : >"$MESOS_SANDBOX/ready"; exec sleep 100000`,
    healthChecks: createHealthChecks('test -e "$MESOS_SANDBOX/ready"'),
  };
}

function repeatUntil(condition: string): string {
  return `until ${condition}; do sleep 0.05; done`;
}

/**
 * The messages with which an upstream agent reports the tasks of an executor that is gone. Source:
 * Slave::sendExecutorTerminatedStatusUpdate and the Docker containerizer of Apache Mesos.
 */
const executorEndMessage =
  /^(?:Executor terminated|Container (?:terminated|killed)|Abnormal executor termination: unknown container)$/;

/**
 * Whether a task that had started has ended with its node. Executors end with an upstream agent's container, and the
 * restarted agent reports their tasks as TASK_FAILED. A task that ends by itself is reported by its executor, with its
 * exit status.
 * @param executor the app's `executor`; a custom one may crash by itself, which looks the same
 */
export function hasEndedWithNode(state: string | undefined, message: string | undefined, executor = ''): boolean {
  return state === 'TASK_FAILED' && executorEndMessage.test(message ?? '') && ['', '//cmd'].includes(executor);
}

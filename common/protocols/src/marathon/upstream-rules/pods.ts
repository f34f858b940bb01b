import { valueAt } from '#support/values/value-at';
import { type PodSubject, type Rule, reportEach, reportIf } from './rule.ts';

export const podRules: readonly Rule<PodSubject>[] = [
  {
    name: 'pod-seccomp',
    status: 422,
    message: 'Seccomp configuration on executor level is not supported',
    advice: "Move `seccomp` to the `linuxInfo` of the pod's containers.",
    find: ({ pod }) => reportIf(pod.linuxInfo?.seccomp, '/linuxInfo/seccomp'),
  },
  {
    name: 'scaling-without-kind',
    status: 422,
    message: 'error.expected.jsstring',
    advice: 'Set `kind: fixed` in `scaling`.',
    find: ({ body }) =>
      reportIf(valueAt(body, ['scaling']) && valueAt(body, ['scaling', 'kind']) !== 'fixed', '/scaling'),
  },
  {
    name: 'endpoint-port-zero',
    status: 422,
    message: 'error.min',
    advice: 'Name the port that the container listens on, or remove `containerPort` on the host network.',
    find: ({ pod }) =>
      pod.containers.flatMap(({ endpoints }, i) =>
        reportEach(
          endpoints,
          `/containers(${i})/endpoints()/containerPort`,
          ({ containerPort }) => containerPort === 0,
        ),
      ),
  },
  {
    name: 'pod-check-without-endpoint',
    status: 422,
    message: "'endpoint' is undefined on object",
    advice: "Name one of the container's endpoints, or remove `check`.",
    find: ({ pod, body }) =>
      pod.containers.flatMap((_, i) =>
        ['http', 'tcp'].flatMap((kind) => {
          const target = valueAt(body, ['containers', i, 'check', kind]);
          return reportIf(target && !valueAt(target, ['endpoint']), `/containers(${i})/check/${kind}/endpoint`);
        }),
      ),
  },
];

import { probeImage, probeImageWithWorkdir } from './probe.ts';

export interface Case {
  readonly definition: { readonly id: string; readonly [field: string]: unknown };
  /** The port at which clients reach it on both sides, if that is fixed. */
  readonly port?: number;
  /** What differs, and the warning that says so. */
  readonly warned?: Readonly<Record<string, RegExp>>;
  /** What the upstream Mesos does, by its source, where the embedded agent differs. */
  readonly upstream?: Readonly<Record<string, boolean>>;
}

const app = (id: string, fields: object, container: object = {}) => ({
  id: `/${id}`,
  cpus: 0.01,
  mem: 32,
  cmd: 'exec probe $PORT0',
  taskKillGracePeriodSeconds: 3,
  container: { type: 'DOCKER', docker: { image: probeImage }, ...container },
  ...fields,
});

const containerOf = (name: string, shell: string, fields: object = {}) => ({
  name,
  resources: { cpus: 0.01, mem: 32 },
  image: { kind: 'DOCKER', id: probeImage },
  exec: { command: { shell } },
  ...fields,
});

const mesos = { type: 'MESOS' };
const bridge = { networks: [{ mode: 'container/bridge' }] };
const often = { intervalSeconds: 2, timeoutSeconds: 1, delaySeconds: 0 };
const data = { containerPath: 'data', mode: 'RW', persistent: { size: 10 } };
const awkward = ['$(HOST) $$ $$$ $$(HOST) $', '\ta\nb', '\x7f', 'a\u2028b', 'a\x85b', '0X1F', '=', 'a\r\nb'];

const dns = app(
  'dns',
  { ...bridge, cmd: 'exec probe 53' },
  { portMappings: ['tcp', 'udp'].map((protocol) => ({ containerPort: 53, hostPort: 0, protocol })) },
);

export const cases: readonly Case[] = [
  {
    definition: app('vars', {
      env: Object.fromEntries(awkward.map((value, i) => [`V${i}`, value])),
      labels: { team: '$(HOST)' },
      portDefinitions: [{ port: 10101, name: 'http-api' }],
    }),
  },
  { definition: app('implicit', { cmd: undefined }) },
  { definition: app('sandbox', { cmd: 'cd $MESOS_SANDBOX && exec probe $PORT0', user: 'nobody' }) },
  {
    definition: app('pipe', { cmd: 'probe $PORT0 | cat', user: 'root' }, mesos),
    // Its executor signals the whole process tree; Docker's init only signals the shell.
    upstream: { gotSigterm: true },
  },
  {
    definition: app(
      'data/workdir',
      { role: 'data' },
      { ...mesos, docker: { image: probeImageWithWorkdir }, volumes: [data] },
    ),
  },
  {
    definition: app('args', { cmd: undefined, args: [] }, mesos),
    warned: { directory: /set workingDir/ },
  },
  {
    definition: app(
      'data/owner',
      { role: 'data', cmd: 'exec probe $PORT0 data', user: 'nobody', instances: 2 },
      { ...mesos, volumes: [data] },
    ),
  },
  {
    definition: app(
      'fetched',
      {
        cmd: 'exec probe $PORT0 /etc/app.conf /logs /mnt/mesos/sandbox/logs/written',
        fetch: [{ uri: 'file:///etc/passwd' }],
      },
      {
        volumes: [
          { containerPath: '/etc/app.conf', hostPath: 'passwd', mode: 'RO' },
          { containerPath: '/logs', hostPath: 'logs', mode: 'RW' },
        ],
      },
    ),
  },
  {
    definition: app('fixed', { cmd: 'exec probe 80', healthChecks: [{ protocol: 'TCP', port: 80, ...often }] }),
    port: 80,
  },
  { definition: dns },
  {
    definition: app('loopback', {
      cmd: 'exec probe 127.0.0.1:$PORT0',
      healthChecks: [{ protocol: 'MESOS_TCP', ...often }],
    }),
    warned: { ready: /Mesos checked 127\.0\.0\.1/ },
  },
  {
    definition: app('ready', {
      readinessChecks: [{ portName: 'default', intervalSeconds: 2, timeoutSeconds: 1 }],
      healthChecks: [{ protocol: 'HTTP', maxConsecutiveFailures: 0, ...often }],
    }),
  },
  { definition: app('max-per', { instances: 3, constraints: [['hostname', 'MAX_PER', '1']] }) },
  {
    definition: {
      id: '/pod',
      networks: [{ mode: 'host' }],
      volumes: [{ name: 'v' }],
      containers: [
        containerOf('main', 'until [ -f shared/f ]; do sleep 1; done; exec probe $EP_HOST_WEB shared shared/f', {
          endpoints: [{ name: 'web', hostPort: 0 }],
          volumeMounts: [{ name: 'v', mountPath: 'shared' }],
        }),
        containerOf('setup', 'touch shared/f', { volumeMounts: [{ name: 'v', mountPath: 'shared' }] }),
      ],
    },
  },
];

/** What test/fixtures/kubernetes/7d0d0a0 has the manifests of. */
export const released = [
  app('kept', {}, { volumes: [{ containerPath: '/var/data', hostPath: 'data', mode: 'RW' }, data] }),
  { ...dns, id: '/kept-dns' },
];

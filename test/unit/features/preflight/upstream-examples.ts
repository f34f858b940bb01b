// Each example breaks one rule of Marathon 1.11, and has the definition that results from following the advice.
import type { UpstreamRequest } from '#protocols/marathon/upstream-rules/index';

export interface Example {
  rule: string;
  route: UpstreamRequest['route'];
  broken: object;
  fixed: object;
}

type Row = [rule: string, broken: object, fixed: object];

const app = (fields: object = {}) => ({ id: '/shop/web', cmd: 'serve', cpus: 0.1, mem: 32, ...fields });
const main = (fields: object = {}) => ({
  containers: [{ name: 'main', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'serve' } }, ...fields }],
});
const pod = (fields: object = {}) => ({ id: '/shop/pair', ...main(), ...fields });
const mesos = (fields: object = {}) => ({ container: { type: 'MESOS', ...fields } });
const image = { image: 'web:1' };
const docker = (fields: object = {}) => ({ container: { type: 'DOCKER', docker: image, ...fields } });
const checked = (check: object) => ({ healthChecks: [check] });
const linux = (linuxInfo: object) => mesos({ linuxInfo });
const mount = { containerPath: 'data', mode: 'RW' };
const disk = (fields: object = {}) => ({
  role: 'shop',
  ...mesos({ volumes: [{ ...mount, persistent: { size: 1, ...fields } }] }),
});
const selectDisk = (operator: string) => disk({ type: 'path', constraints: [['path', operator, 'x']] });
const driver = { 'dvdi/driver': 'rexray' };
const dvdi = (fields: object = {}, mode = 'RW') => ({
  volumes: [{ ...mount, mode, external: { name: 'data', provider: 'dvdi', options: driver, ...fields } }],
});
const csi = (fields: object = {}, mode = 'RW') => {
  const capability = { accessType: 'block', accessMode: 'SINGLE_NODE_WRITER', ...fields };
  return mesos(dvdi({ provider: 'csi', options: { pluginName: 'nfs', capability } }, mode));
};
const capacities = (value: number) => ({
  upgradeStrategy: { minimumHealthCapacity: value, maximumOverCapacity: value },
});
const command = { protocol: 'COMMAND', command: { value: 'true' } };
const bridge = { networks: [{ mode: 'container/bridge' }] };
const bridged = { docker: { ...image, network: 'BRIDGE', portMappings: [{ containerPort: 80 }] } };
const ipAddress = { discovery: { ports: [{ number: 80, name: 'http', protocol: 'tcp' }] } };
const unconfined = { seccomp: { unconfined: true } };
const singleWriter = { accessMode: 'MULTI_NODE_SINGLE_WRITER' };
const readerOnly = { accessMode: 'MULTI_NODE_READER_ONLY' };

const appRows: Row[] = [
  ['nothing-to-run', { ...mesos(), cmd: undefined }, mesos()],
  [
    'health-check-without-port',
    checked({ protocol: 'MESOS_TCP', portIndex: 1 }),
    checked({ protocol: 'MESOS_TCP', portIndex: 0 }),
  ],
  [
    'health-check-without-port',
    { ...checked({ protocol: 'MESOS_TCP' }), portDefinitions: [] },
    checked({ protocol: 'MESOS_TCP' }),
  ],
  [
    'health-check-with-legacy-ports',
    { ports: [0, 0], ...checked({ protocol: 'TCP' }) },
    { ports: [0, 0], ...checked({ protocol: 'TCP', portIndex: 0 }) },
  ],
  ['command-check-with-address', checked({ ...command, path: '/' }), checked(command)],
  ['command-check-with-address', checked({ ...command, port: 80 }), checked(command)],
  ['https-check', { check: { http: { portIndex: 0, scheme: 'HTTPS' } } }, checked({ protocol: 'MESOS_HTTPS' })],
  [
    'check-with-argv',
    { check: { exec: { command: { argv: ['true'] } } } },
    { check: { exec: { command: { shell: 'true' } } } },
  ],
  ['residency-without-volume', { residency: {} }, {}],
  ['residency-without-volume', { residency: {}, unreachableStrategy: 'disabled' }, {}],
  ['empty-mappings-beside-docker', docker({ ...bridged, portMappings: [] }), docker(bridged)],
  ['empty-mappings-beside-discovery', { ipAddress, ...mesos({ portMappings: [] }) }, { ipAddress, ...mesos() }],
  ['empty-disk-profile', disk({ type: 'root', profileName: '' }), disk()],
  ...['http://h/a[1]', 'git@h:x', 'http://', 'http://h/a#b#c'].map(
    (uri): Row => ['invalid-uri', { fetch: [{ uri }] }, { fetch: [{ uri: 'http://h/a%5B1%5D?b[]=1#c' }] }],
  ),
  ['dependency-ends-with-dots', { dependencies: ['db/.'] }, { dependencies: ['/db'] }],
  ['absolute-dependency-with-dots', { dependencies: ['/x/../db'] }, { dependencies: ['/db'] }],
  ['executor-resources', { executorResources: { cpus: 0.2 } }, {}],
  ['privileged-mesos-container', mesos({ docker: { ...image, privileged: true } }), mesos({ docker: image })],
  ['linux-info-in-docker', docker({ linuxInfo: unconfined }), docker()],
  ['legacy-uri-extracted', { uris: ['http://h/a.tar'] }, { fetch: [{ uri: 'http://h/a.tar', extract: false }] }],
  ['ignore-http-1xx', checked({ ignoreHttp1xx: true }), checked({})],
  ['seccomp-unconfined-with-profile', linux({ seccomp: { unconfined: true, profileName: 'a' } }), linux(unconfined)],
  ['seccomp-without-profile', linux({ seccomp: {} }), linux({})],
  [
    'shared-ipc-with-size',
    linux({ ipcInfo: { mode: 'SHARE_PARENT', shmSize: 1 } }),
    linux({ ipcInfo: { mode: 'PRIVATE', shmSize: 1 } }),
  ],
  [
    'empty-shell-command',
    { check: { exec: { command: { shell: '' } } } },
    { check: { exec: { command: { shell: 'true' } } } },
  ],
  ['volume-constraint-unlike', selectDisk('UNLIKE'), selectDisk('LIKE')],
  [
    'max-per-too-large',
    { constraints: [['hostname', 'MAX_PER', '2147483648']] },
    { constraints: [['hostname', 'MAX_PER', '2147483647']] },
  ],
  [
    'group-by-too-large',
    { constraints: [['hostname', 'GROUP_BY', '2147483648']] },
    { constraints: [['hostname', 'GROUP_BY']] },
  ],
  ['dvdi-instances', { ...mesos(dvdi()), instances: 2 }, mesos(dvdi())],
  ['dvdi-over-capacity', { ...mesos(dvdi()), ...capacities(1) }, { ...mesos(dvdi()), ...capacities(0) }],
  ['dvdi-without-driver', mesos(dvdi({ options: {} })), mesos(dvdi())],
  ['dvdi-size-in-docker', docker(dvdi({ size: 1 })), docker(dvdi())],
  ['dvdi-options-in-docker', docker(dvdi({ options: { ...driver, 'dvdi/iops': '1' } })), docker(dvdi())],
  ['dvdi-read-only', mesos(dvdi({}, 'RO')), mesos(dvdi())],
  ['rexray-iops', mesos(dvdi({ options: { ...driver, 'dvdi/iops': '0' } })), mesos(dvdi())],
  ['rexray-overwrite', mesos(dvdi({ options: { ...driver, 'dvdi/overwritefs': 'false' } })), mesos(dvdi())],
  ['csi-without-options', mesos(dvdi({ provider: 'csi', options: undefined })), csi()],
  ['csi-without-file-system', csi({ accessType: 'mount' }), csi({ accessType: 'mount', fsType: 'xfs' })],
  ['csi-writable', csi(readerOnly), csi(readerOnly, 'RO')],
  ['csi-instances', { ...csi(), instances: 2 }, csi()],
  ['csi-single-writer', { ...csi(singleWriter), instances: 2 }, csi(singleWriter)],
];

const endpoint = (containerPort: number) => ({
  ...bridge,
  ...main({ endpoints: [{ name: 'http', containerPort, hostPort: 0 }] }),
});
const podDisk = (operator: string) => ({
  role: 'shop',
  ...main({ volumeMounts: [{ name: 'data', mountPath: 'data' }] }),
  volumes: [{ name: 'data', persistent: { type: 'path', size: 1, constraints: [['path', operator, 'x']] } }],
});
const maxPerNode = (value: string) => ({
  scheduling: { placement: { constraints: [{ fieldName: 'hostname', operator: 'MAX_PER', value }] } },
});

const podRows: Row[] = [
  ['pod-seccomp', { linuxInfo: unconfined }, main({ linuxInfo: unconfined })],
  ['scaling-without-kind', { scaling: { instances: 2 } }, { scaling: { kind: 'fixed', instances: 2 } }],
  ['endpoint-port-zero', endpoint(0), endpoint(80)],
  ['pod-check-without-endpoint', main({ check: { tcp: {} } }), {}],
  ['empty-shell-command', main({ exec: { command: { shell: '' } } }), {}],
  ['seccomp-without-profile', main({ linuxInfo: { seccomp: {} } }), main({ linuxInfo: {} })],
  [
    'shared-ipc-with-size',
    { linuxInfo: { ipcInfo: { mode: 'SHARE_PARENT', shmSize: 1 } } },
    { linuxInfo: { ipcInfo: { mode: 'SHARE_PARENT' } } },
  ],
  ['volume-constraint-unlike', podDisk('UNLIKE'), podDisk('LIKE')],
  ['max-per-too-large', maxPerNode('2147483648'), maxPerNode('2')],
];

export const database = app(disk());
const shop = { id: '/shop', apps: [database] };

const groupRows: Row[] = [
  ['group-role-not-enforced', shop, { ...shop, enforceRole: true }],
  ['group-role-not-enforced', shop, [database]],
  ['group-pods', { id: '/shop', apps: [app()], pods: [pod()] }, [{ id: '/shop', apps: [app()] }, pod()]],
];

function buildExamples(route: Example['route'], rows: Row[], build = (fields: object) => fields): Example[] {
  return rows.map(([rule, broken, fixed]) => ({ rule, route, broken: build(broken), fixed: build(fixed) }));
}

export const fileExamples = [
  ...buildExamples('replace', appRows, app),
  ...buildExamples('pod', podRows, pod),
  ...buildExamples('group', groupRows),
];

/** Marathon refuses these requests because of what it drops from them, or from what it has stored. */
export const consequenceExamples: (Example & { stored: object })[] = [
  ...[checked({ protocol: 'HTTP' }), { check: { tcp: {} } }, { readinessChecks: [{ portName: 'default' }] }].map(
    (fields) => ({
      rule: 'check-without-default-port',
      route: 'partial' as const,
      stored: {},
      broken: app(fields),
      fixed: app({ ...fields, portDefinitions: [{ name: 'default' }] }),
    }),
  ),
  ...[{ ...docker(), cmd: undefined }, disk()].map((fields) => ({
    rule: 'needed-container-dropped',
    route: 'partial' as const,
    stored: { enforceRole: true, apps: [app({ ...fields, ...bridge })] },
    broken: { id: '/shop/web', ...bridge },
    fixed: app({ ...fields, ...bridge }),
  })),
  ...[{ ...disk(), role: undefined }, { acceptedResourceRoles: ['shop'] }].map((fields) => ({
    rule: 'needed-role-dropped',
    route: 'group' as const,
    stored: { enforceRole: true },
    broken: { apps: [app(fields)] },
    fixed: { enforceRole: true, apps: [app(fields)] },
  })),
];

/** `deploy` doesn't warn of these requests. They assume that /shop/web, /shop/back and an enforcing /team exist. */
export const requestExamples = [
  ...buildExamples(
    'partial',
    [
      ['partial-creation-without-ports', { id: '/new' }, { id: '/new', portDefinitions: [{}] }],
      ['networks-without-container', bridge, { ...bridge, ...docker() }],
    ],
    app,
  ),
  ...buildExamples('group', [['omitted-enforce-role', { id: '/team' }, { id: '/team', enforceRole: true }]]),
  ...buildExamples(
    'replace',
    [['legacy-field-conflict', { ports: [1], portDefinitions: [{ port: 2 }] }, { portDefinitions: [{ port: 2 }] }]],
    app,
  ),
  ...buildExamples(
    'partial',
    [['empty-networks-beside-legacy', { ...docker(bridged), networks: [] }, docker(bridged)]],
    app,
  ),
  ...buildExamples('group', [['existing-group-with-apps', { id: '/shop/back', apps: [] }, { id: '/shop/back' }]]),
];

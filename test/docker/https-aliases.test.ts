import { createPrivateKey, X509Certificate } from 'node:crypto';
import { chmod, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { AppRequests } from '#protocols/devcluster/console';
import { createSelfSigned, signNamesOnce } from '#support/secrets/x509';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { httpsClients, listClientVolumes, programsFolder, writeClientPrograms } from './https-clients.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'https:// aliases', 'no Docker engine answers');

/** Repeats each request's host and path. At two further ports, it has TLS of its own. */
const mock = `
  const repeat = (request, response) => response.end('mock ' + request.headers.host + request.url);
  const listen = (port, pem) => require('https').createServer({ key: pem, cert: pem }, repeat).listen(port);
  listen(9443, process.env.COMPANY);
  listen(9444, process.env.FORGED);
  require('http').createServer(repeat).listen(8000);
  process.on('SIGTERM', () => process.exit());`;

const aliases = {
  'https://pay.example.com': '/mock',
  'https://*.s3.example.com:8443': 'mock',
  'https://pod.example.com': '/pod',
  '*.company.example.com': '/mock',
};
const callWithNode = (url: string) =>
  `${process.execPath} -e 'fetch("${url}").then((r) => r.text(), (e) => e.cause.code).then(console.log)'`;
const stayUp = 'trap exit TERM; sleep 9999 & wait';

describe.skipIf(none)('an https:// alias', () => {
  let workspace: DockerWorkspace;
  let programs: Awaited<ReturnType<typeof mkdtempDisposable>>;
  let status: StatusDocument;

  const write = (file: string, content: object) => writeFile(join(workspace.folder, file), JSON.stringify(content));
  const bringUp = async (settings: object) => {
    await write('devcluster.yml', { nodes: 1, samples: false, apps: ['apps.json', 'pod.json'], ...settings });
    const command = workspace.spawn('up', '--json');
    status = await command.json<StatusDocument>();
    return (await command).stderr;
  };
  const runInClients = (script: string, url = '') =>
    workspace.spawn('job', 'run', '--app', '/clients', '--', 'sh', '-c', script, 'sh', url);
  const listTaskIds = async () => {
    const { tasks } = (await (await fetch(`${status.endpoints!.marathon}/v2/tasks`)).json()) as {
      tasks: { id: string }[];
    };
    return tasks.map(({ id }) => id).sort();
  };

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await makeTinyImage(testEngine);
    // A mount of the project's own folder would restart the apps at each `up`, since it isn't in git.
    programs = await mkdtempDisposable(join(tmpdir(), 'https-clients-'));
    await chmod(programs.path, 0o755);
    writeClientPrograms(programs.path);
    const company = await signNamesOnce(['wiki.company.example.com']);
    await writeFile(join(programs.path, 'company.pem'), company.authority);
    const volumes = [
      ...listClientVolumes(programs.path),
      { hostPath: join(programs.path, 'company.pem'), containerPath: '/etc/ssl/certs/ca-certificates.crt' },
    ];
    const inContainer = (portMappings: object[], parameters: object[] = []) => ({
      cpus: 0.1,
      mem: 256,
      networks: [{ mode: 'container/bridge' }],
      container: {
        type: 'DOCKER',
        docker: { image: tinyImage, parameters },
        portMappings,
        volumes: volumes.map((volume) => ({ ...volume, mode: 'RO' })),
      },
    });
    await write('apps.json', [
      {
        id: '/mock',
        args: [process.execPath, '-e', mock],
        env: {
          COMPANY: company.serverKey + company.certificates[0],
          FORGED: await createSelfSigned('forged.company.example.com'),
        },
        ...inContainer([{ containerPort: 8000 }]),
        healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1 }],
      },
      {
        id: '/clients',
        cmd: stayUp,
        env: { JAVA_TOOL_OPTIONS: '-Xmx64m' },
        ...inContainer([], [{ key: 'user', value: '1234' }]),
      },
    ]);
    await write('pod.json', {
      id: '/pod',
      networks: [{ mode: 'container/bridge' }],
      containers: [
        {
          name: 'caller',
          resources: { cpus: 0.1, mem: 128 },
          endpoints: [{ name: 'http', containerPort: 8000, hostPort: 0 }],
          exec: {
            command: {
              shell: `exec node -e 'require("http").createServer(async (_, response) => response.end("pod " + await (await fetch("https://pay.example.com/pod")).text())).listen(8000)'`,
            },
          },
        },
      ],
    });
    await bringUp({ network: { aliases } });
  });
  afterAll(async () => {
    await workspace?.close();
    await programs?.remove();
  });

  for (const { name, command, needs } of httpsClients)
    it.skipIf(skipped(command !== undefined, `${name} with an alias`, `install ${needs}`))(
      `is trusted by ${name}, which still refuses other hosts`,
      async () => {
        const urls = [
          'https://pay.example.com/charge',
          'https://bucket.s3.example.com:8443/key',
          'https://other.example.com/',
          'https://deep.bucket.s3.example.com:8443/',
          'https://forged.company.example.com:9444/',
        ];
        const { stdout } = await runInClients(
          `for url in ${urls.join(' ')}; do set -- $url; { ${command}; } 2>/dev/null || echo refused; done`,
        );
        expect(stdout.split('\n').filter(Boolean)).toEqual([
          'mock pay.example.com/charge',
          'mock bucket.s3.example.com:8443/key',
          'refused',
          'refused',
          'refused',
        ]);
      },
    );

  it("leaves the authorities of the container's own bundle trusted", async () => {
    const { command } = httpsClients.find(({ name }) => name === 'curl')!;
    const { stdout } = await runInClients(command!, 'https://wiki.company.example.com:9443/');
    expect(stdout).toContain('mock wiki.company.example.com:9443/');
  });

  it("is trusted by an app's task, whose Java options stay", async () => {
    const script = `echo "$JAVA_TOOL_OPTIONS"; ${callWithNode('https://pay.example.com/app')}`;
    const { stdout } = await workspace.spawn('exec', '/clients', '--', 'sh', '-c', script);
    expect(stdout).toMatch(/ -Xmx64m\nmock pay\.example\.com\/app/);
  });

  it("gives way to a task's own setting", async () => {
    const options = ['--app', '/clients', '--env', `NODE_EXTRA_CA_CERTS=${programsFolder}/company.pem`];
    const { stdout } = await workspace.spawn(
      'job',
      'run',
      ...options,
      '--',
      'sh',
      '-c',
      callWithNode('https://pay.example.com/'),
    );
    expect(stdout).toContain('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
  });

  it('leads to a pod, and is trusted there and by a job without an image', async () => {
    const script = `fetch('https://pod.example.com').then((r) => r.text()).then(console.log)`;
    await until(
      async () => (await workspace.spawn('job', 'run', '--', 'node', '-e', script)).stdout,
      (stdout) => stdout.includes('pod mock pay.example.com/pod'),
    );
  });

  it("appears under the app's requests", async () => {
    await runInClients(callWithNode('https://pay.example.com/listed'));
    const url = `${status.endpoints!.console}/api/requests?app=/mock&consoles=node-1&filter=listed`;
    const { requests } = await until(
      async () => (await (await fetch(url)).json()) as AppRequests,
      ({ total }) => total > 0,
    );
    expect(requests).toMatchObject([{ method: 'GET', host: 'pay.example.com', path: '/listed', status: '200' }]);
  });

  it("keeps no key but the servers'", async () => {
    const file = join(workspace.stateHome, 'devcluster', workspace.cluster, 'alias-certificates.json');
    const text = await readFile(file, 'utf8');
    expect(text.match(/BEGIN PRIVATE KEY/g)).toHaveLength(1);
    const { authority, serverKey } = JSON.parse(text);
    expect(new X509Certificate(authority).checkPrivateKey(createPrivateKey(serverKey))).toBe(false);
  });

  it('restarts the tasks for a new name, but not for a new target or a removed name', async () => {
    const before = await listTaskIds();
    const { 'https://pod.example.com': _, ...fewer } = aliases;
    const changed = { ...fewer, 'https://*.s3.example.com:8443': '/missing' };
    expect(await bringUp({ network: { aliases: changed } })).not.toContain('restart');
    expect(await listTaskIds()).toEqual(before);
    expect((await runInClients(callWithNode('https://a.s3.example.com:8443'))).stdout).toContain("no app '/missing'");

    expect(await bringUp({ network: { aliases } })).toMatch(/their tasks restart[\s\S]*Restarting/);
    expect((await listTaskIds()).filter((id) => before.includes(id))).toEqual([]);
    const { stdout } = await workspace.spawn(
      'exec',
      '/clients',
      '--',
      'sh',
      '-c',
      callWithNode('https://pay.example.com/'),
    );
    expect(stdout).toContain('mock pay.example.com/');
  });

  it("is reached by an intercepted app's program through a variable", async () => {
    await write('local.json', {
      id: '/local',
      cmd: stayUp,
      cpus: 0.1,
      mem: 32,
      env: { PAY_URL: 'https://a.s3.example.com:8443/v1' },
    });
    await workspace.run('deploy', 'local.json', '--json').json();
    // Each request has its own TLS handshake, whose reply may arrive before the request is sent.
    const script = `(async () => {
      for (let i = 0; i < 100; i++) await (await fetch(process.env.PAY_URL)).text();
      console.log(await (await fetch(process.env.PAY_URL)).text());
    })()`;
    const { stdout, stderr } = await workspace.spawn('intercept', '/local', '--', process.execPath, '-e', script);
    await workspace.run('remove', '/local', '--yes');
    expect(stdout, stderr).toContain('mock a.s3.example.com:8443/v1');
    expect(stderr).toContain('leads to the real https://pay.example.com and https://pod.example.com.');
  });

  it("isn't sent to a task's proxy", async () => {
    const { stdout } = await workspace.spawn(
      'job',
      'run',
      '--app',
      '/clients',
      '--env',
      'https_proxy=http://127.0.0.1:9',
      '--',
      '/usr/bin/curl',
      '-sS',
      'https://pay.example.com/direct',
    );
    expect(stdout).toContain('mock pay.example.com/direct');
  });

  it('is reached from a node without a console', async () => {
    await bringUp({ nodes: 2, network: { aliases } });
    const node = await workspace.inspect('node-2');
    const [address] = Object.values(node.NetworkSettings.Networks).map(({ IPAddress }) => IPAddress);
    await write('far.json', {
      id: '/far',
      cmd: stayUp,
      cpus: 0.1,
      mem: 128,
      constraints: [['hostname', 'IS', address]],
    });
    await workspace.run('deploy', 'far.json', '--json').json();
    const script = "fetch('https://pay.example.com/').then((r) => r.text()).then(console.log)";
    expect((await workspace.spawn('exec', '/far', '--', 'node', '-e', script)).stdout).toContain(
      'mock pay.example.com/',
    );
    await workspace.run('remove', '/far', '--yes');
    await bringUp({ network: { aliases } });
  });

  it('shares port 443 with the load balancer', async () => {
    await bringUp({ loadBalancer: true, network: { aliases } });
    const script = ['https://pay.example.com/', 'https://marathon-lb.marathon.mesos/'].map(callWithNode).join('; ');
    expect((await runInClients(script)).stdout).toMatch(/^mock pay\.example\.com\/\nDEPTH_ZERO_SELF_SIGNED_CERT/);
  });
});

import { describe, expect, it } from 'vitest';
import { formatFindings } from '../../../../src/features/preflight/findings.ts';
import { app, bridged, check } from './check.ts';

const summarize = (...args: Parameters<typeof check>) =>
  check(...args).map(({ app: id, field, problem, remedy }) => `${id} ${field}: ${problem}. ${remedy}`);

describe('a virtual host of two apps', () => {
  const claim = (id: string, labels: object = {}, fields: object = {}) =>
    app({ id, labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com', ...labels }, ...fields });
  const findClaims = (...apps: object[]) => summarize(apps, { loadBalancer: true });

  it('is reported with the app that gets it', () => {
    expect(findClaims(claim('/b'), claim('/a'))).toEqual([
      expect.stringMatching(
        /^\/b labels.HAPROXY_0_VHOST: \/a has the virtual host shop.example.com too, and \/a gets its/,
      ),
    ]);
    expect(findClaims(claim('/b', { HAPROXY_0_BACKEND_WEIGHT: '2' }), claim('/a'))).toEqual([
      expect.stringContaining('and /b gets'),
    ]);
  });

  it('is right with different paths, without instances, and for blue and green', () => {
    expect(findClaims(claim('/a'), claim('/b', { HAPROXY_0_PATH: '/api' }))).toEqual([]);
    expect(findClaims(claim('/a'), claim('/b', {}, { instances: 0 }))).toEqual([]);
    const colours = ['/blue', '/green'].map((id) => claim(id, { HAPROXY_DEPLOYMENT_GROUP: 'shop' }));
    expect(findClaims(...colours).filter((text) => text.includes('has the virtual host'))).toEqual([]);
  });
});

describe("a variable with an app's name", () => {
  const inContainer = (fields: object = {}) =>
    bridged({ portMappings: [{ containerPort: 8080, hostPort: 0, servicePort: 10105 }] }, { id: '/api', ...fields });
  const inOverlay = (fields: object = {}) =>
    app({
      id: '/api',
      networks: [{ mode: 'container' }],
      container: { type: 'DOCKER', docker: { image: 'api' }, portMappings: [{ containerPort: 8080 }] },
      ...fields,
    });
  const call = (address: string, api: object, config = {}) =>
    summarize([app({ env: { API_URL: `http://${address}/` } }), api], config);

  it.each([
    [
      10105,
      inContainer(),
      /10105 is the service port of \/api, .* Give \/api the label HAPROXY_GROUP, and use marathon-lb\S+:10105\.$/,
    ],
    [
      3000,
      inContainer(),
      /leads to \/api, which declares no port 3000\. Give the definition .*"http:\/\/api.marathon.mesos:8080\/"}}` to `patches`/,
    ],
    [3000, inOverlay(), /declares no port 3000\. Use api.marathon.mesos:8080\.$/],
    [3000, app({ id: '/api', cmd: 'serve $PORT0' }), /declares no port 3000\. Each task of \/api gets another port/],
  ])('is reported with the port %i, which that app lacks', (port, api, text) => {
    expect(call(`api.marathon.mesos:${port}`, api)).toEqual([expect.stringMatching(text)]);
  });

  it.each([
    [8080, inOverlay()],
    [9090, inOverlay({ env: { METRICS_PORT: '9090' } })],
    [6379, app({ id: '/api', cmd: 'redis-server' })],
    [
      5672,
      inContainer({
        container: { type: 'DOCKER', docker: { image: 'rabbitmq:4' }, portMappings: [{ containerPort: 15672 }] },
      }),
    ],
    [
      7000,
      app({ id: '/api', portDefinitions: [{ port: 7000 }], container: { type: 'DOCKER', docker: { image: 'db' } } }),
    ],
  ])('is right with the port %i, on which that app may listen', (port, api) => {
    expect(call(`api.marathon.mesos:${port}`, api)).toEqual([]);
  });

  describe("and a bridge container's own port", () => {
    it.each(['api.marathon.mesos:8080', 'api.marathon.mesos'])('is reported at %s, with a patch', (address) => {
      expect(call(address, inContainer())).toEqual([
        expect.stringMatching(/fails in production.* Add `{app: \/web, set: {env.API_URL: .* to `patches`/),
      ]);
    });

    it("doesn't repeat a value that may have a secret", () => {
      expect(call('me:hush@api.marathon.mesos:8080', inContainer())).toEqual([expect.not.stringContaining('hush')]);
    });

    it('is led to a fixed host port', () => {
      const api = bridged({ portMappings: [{ containerPort: 8080, hostPort: 7000 }] }, { id: '/api' });
      const config = { network: { fixedPorts: [7000] } };
      expect(call('api.marathon.mesos:8080', api, config)).toEqual([
        expect.stringContaining('at api.marathon.slave.mesos:7000.'),
      ]);
      expect(call('api.marathon.slave.mesos:7000', api, config)).toEqual([]);
    });

    it.each([
      { patches: [{ app: '/web', set: { 'env.API_URL': 'http://api.marathon.mesos:8080/' } }] },
      { patches: [{ app: '/api', set: { networks: [{ mode: 'container/bridge' }] } }] },
      { variables: { API: 'api.marathon.mesos:8080' } },
    ])('is right if it comes from %j', (config) => {
      expect(call('api.marathon.mesos:8080', inContainer(), config)).toEqual([]);
    });

    it("is right for a catalog entry, which production doesn't have", () => {
      expect(call('api.catalog.marathon.mesos:8080', inContainer({ id: '/catalog/api' }))).toEqual([]);
    });
  });

  it('gets the right spelling of a name or a VIP, and no alias', () => {
    expect(call('apii.marathon.mesos:8080', inContainer())).toEqual([
      expect.stringMatching(/To reach \/api, use the name api.marathon.mesos\. In production, .* `patches`/),
    ]);
    const withVip = bridged(
      { portMappings: [{ containerPort: 80, labels: { VIP_0: '/shop/api:80' } }] },
      { id: '/api' },
    );
    expect(call('shop-api.marathon.l4lb.thisdcos.directory', withVip, { platform: 'dcos' })).toEqual([
      expect.stringMatching(/use the name shopapi.marathon.l4lb.thisdcos.directory\.$/),
    ]);
  });

  it("keeps the alias that `init` writes for a VIP, and doesn't offer a VIP for a task's name", () => {
    const labels = { VIP_0: '/shop/api:80' };
    const api = bridged({ portMappings: [{ containerPort: 8080, labels }] }, { id: '/shop/api' });
    const judge = (host: string) =>
      check([app({ env: { API_URL: `http://${host}/` } }), api], { platform: 'dcos', loadBalancer: true });
    expect(judge('api.marathon.l4lb.thisdcos.directory')).toMatchObject([
      { fix: { value: '/shop/api' }, remedy: expect.stringContaining('use the name shopapi.') },
    ]);
    expect(judge('api.marathon.autoip.dcos.thisdcos.directory')).toMatchObject([
      { fix: { value: '/shop/api' }, remedy: expect.not.stringContaining('shopapi.') },
    ]);
  });
});

it('reports $PORT0 in `env`, unless the program or its command may expand it', () => {
  expect(summarize([app({ env: { PORT: '$PORT0' } })])).toEqual([
    expect.stringMatching(/^\/web env.PORT: the program gets \$PORT0 as it is/),
  ]);
  expect(
    summarize([app({ env: { SERVER_PORT: `\${PORT0}`, PRICE: '$5', HASH: '$HOSTILE', DB_PASSWORD: 'x$PORT1' } })]),
  ).toEqual([]);
  expect(summarize([app({ cmd: 'eval "serve $OPTIONS"', env: { OPTIONS: '-p $PORT0' } })])).toEqual([]);
  expect(summarize([app({ cmd: 'sh -c "$RUN"', env: { RUN: 'serve $PORT0' } })])).toEqual([]);
  expect(summarize([app({ env: { NGINX_CONF: 'proxy_set_header Host $HOST;' } })])).toEqual([]);
});

describe('outside hosts', () => {
  const web = app({ env: { A: 'https://a.example.com', B: 'https://b.example.com', C: 'https://10.4.0.7' } });
  const listSettled = (config: object) =>
    check([web], config).flatMap(({ host, isSettled }) => (isSettled ? host : []));

  it('share their advice', () => {
    const text = formatFindings(check([web], { network: { allowed: 'all' } })).join('\n');
    expect(text.match(/network\.aliases|In Docker, apps reach/g)).toEqual(['network.aliases', 'In Docker, apps reach']);
  });

  it('are settled once devcluster.yml blocks or allows them', () => {
    expect(listSettled({ network: { allowed: 'all', blocked: ['a.*'] } })).toEqual(['a.example.com']);
    expect(listSettled({ network: { allowed: ['b.example.com'] } })).toEqual(['b.example.com']);
  });

  it("aren't settled by a block that can't work", () => {
    const network = { allowed: 'all', blocked: ['*'] };
    expect(listSettled({ network })).not.toContain('10.4.0.7');
    expect(listSettled({ network, components: { 'mesos-dns': { engine: 'mesos' } } })).toEqual([]);
  });
});

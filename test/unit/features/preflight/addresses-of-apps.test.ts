import { describe, expect, it } from 'vitest';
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
  const call = (address: string, api: object, config = {}) =>
    summarize([app({ env: { API_URL: `http://${address}/` } }), api], config);

  it.each([
    [
      10105,
      inContainer(),
      /10105 is the service port of \/api, .* Use api.marathon.mesos:8080\. Or give \/api the label/,
    ],
    [3000, inContainer(), /leads to \/api, which declares no port 3000\. Use api.marathon.mesos:8080\.$/],
    [3000, app({ id: '/api', cmd: 'serve $PORT0' }), /declares no port 3000\. Each task of \/api gets another port/],
  ])('is reported with the port %i, which that app lacks', (port, api, text) => {
    expect(call(`api.marathon.mesos:${port}`, api)).toEqual([expect.stringMatching(text)]);
  });

  it.each([
    [8080, inContainer()],
    [9090, inContainer({ env: { METRICS_PORT: '9090' } })],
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

  it('gets the right spelling of a name or a VIP, and no alias', () => {
    expect(call('apii.marathon.mesos:8080', inContainer())).toEqual([
      expect.stringMatching(/To reach \/api, use the name api.marathon.mesos\.$/),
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

import { expect, it } from 'vitest';
import type { RouterSpec } from '#protocols/devcluster/router';
import { describeListedProxy } from '../../../../src/cluster/up/listed-proxy.ts';

const router = { allowed: ['*.example.com:3128', '10.4.0.0/16'] } as unknown as RouterSpec;

it.for([
  ['http_proxy', 'http://anna:hunter2@proxy.example.com:3128/'],
  ['HTTP_PROXY', 'anna:hunter2@/@Proxy.example.com:3128'],
  ['https_proxy', 'http://hunter2@proxy.example.com'],
  ['HTTPS_PROXY', 'proxy.example.com:3128'],
  ['all_proxy', 'socks5h://10.4.0.7:1080'],
  ['ALL_PROXY', '10.4.0.7'],
] as const)('warns of %s=%s without its login', ([variable, value]) => {
  const warning = describeListedProxy({ router }, { [variable]: value });
  expect(warning).toContain(`opens your ${variable}`);
  expect(warning).not.toMatch(/anna|hunter2/);
});

it.for(['http://proxy.example.org:3128', 'http://proxy.example.com:8080', 'http://[::1]:3128', ''])(
  "doesn't warn of the unlisted proxy '%s'",
  (value) => {
    expect(describeListedProxy({ router }, { http_proxy: value })).toBeUndefined();
  },
);

it("doesn't warn if the cluster isn't isolated", () => {
  expect(describeListedProxy({}, { http_proxy: 'proxy.example.com:3128' })).toBeUndefined();
});

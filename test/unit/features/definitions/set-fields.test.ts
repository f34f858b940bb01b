import { describe, expect, it } from 'vitest';
import { changedFields } from '../../../../src/features/definitions/set-fields.ts';

const app = {
  cpus: 1,
  env: { A: '1', 'B.C': '2' },
  labels: {},
  healthChecks: [{ protocol: 'HTTP', path: '/' }],
  upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
};

describe('update --set', () => {
  it.each([
    ['a number', ['cpus=0.5'], { cpus: 0.5 }],
    ['text', ['cmd=sleep 10'], { cmd: 'sleep 10' }],
    ['a variable, keeping the others', ['env.COLOR=tomato'], { env: { ...app.env, COLOR: 'tomato' } }],
    ['a variable that looks like a number stays text', ['env.A=5'], { env: { ...app.env, A: '5' } }],
    ['a variable with a dot in its name', ['env.B.C=x'], { env: { ...app.env, 'B.C': 'x' } }],
    ['an empty value removes', ['env.A='], { env: { 'B.C': '2' } }],
    ['two quotes as empty text', ['env.A=""', 'labels.x=""'], { env: { ...app.env, A: '' }, labels: { x: '' } }],
    ['an equals sign in the value', ['env.URL=a=b'], { env: { ...app.env, URL: 'a=b' } }],
    ['two of one map', ['labels.x=1', 'labels.y=2'], { labels: { x: '1', y: '2' } }],
    [
      'a nested field',
      ['upgradeStrategy.maximumOverCapacity=0'],
      { upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0 } },
    ],
    ["a list's element", ['healthChecks.0.path=/ready'], { healthChecks: [{ protocol: 'HTTP', path: '/ready' }] }],
    [
      'elements of a list that is not there yet',
      ['constraints.0.0=rack', 'constraints.0.1=MAX_PER', 'constraints.0.2=2'],
      { constraints: [['rack', 'MAX_PER', '2']] },
    ],
    ['text that looks like a number', ['user=1000', 'cmd=true'], { user: '1000', cmd: 'true' }],
    ['the spelling of text in lists', ['args=["a","b"]', 'args.1=1.10'], { args: ['a', '1.10'] }],
    ['JSON', ['constraints=[["node","UNIQUE"]]'], { constraints: [['node', 'UNIQUE']] }],
  ])('takes %s', (_what, settings, expected) => {
    expect(changedFields(app, settings)).toEqual(expected);
  });

  const listed = {
    ...app,
    args: ['a', 'b', 'c'],
    constraints: [
      ['hostname', 'UNIQUE'],
      ['rack', 'CLUSTER', 'a'],
    ],
    portDefinitions: [
      { name: 'http', port: 80 },
      { name: 'admin', port: 81 },
    ],
  };

  it.each([
    [['healthChecks.0='], { healthChecks: [] }],
    [['constraints.0='], { constraints: [['rack', 'CLUSTER', 'a']] }],
    [['constraints[rack:CLUSTER]='], { constraints: [['hostname', 'UNIQUE']] }],
    [['args.0=', 'args.1='], { args: ['c'] }],
    [['args[b]=1.10'], { args: ['a', '1.10', 'c'] }],
    [['args.4=e', 'args.3=d'], { args: ['a', 'b', 'c', 'd', 'e'] }],
    [
      ['portDefinitions[name=admin].port=0'],
      {
        portDefinitions: [
          { name: 'http', port: 80 },
          { name: 'admin', port: 0 },
        ],
      },
    ],
    [['healthChecks=', 'constraints=', 'fetch=', 'env='], { healthChecks: [], constraints: [], fetch: [], env: {} }],
    [['cmd='], { cmd: '' }],
    [['env.GONE=', 'healthChecks.3.path='], { env: app.env, healthChecks: app.healthChecks }],
    [['labels.a[0]=x=y'], { labels: { 'a[0]': 'x=y' } }],
  ])('changes lists and maps by %j', (settings, expected) => {
    expect(changedFields(listed, settings)).toStrictEqual(expected);
  });

  it.each(['env', '=x', 'env.=x', '.a=x', 'cpus.x=1', 'args[x=1', 'healthChecks[path=/x]=', 'container.__proto__.x=1'])(
    'refuses %j',
    (setting) => {
      expect(() => changedFields(app, [setting])).toThrowError(expect.objectContaining({ kind: 'usage' }));
    },
  );

  it('refuses a field that Marathon would ignore, and names the nearest', () => {
    expect(() => changedFields(app, ['instnces=3'])).toThrowError(
      expect.objectContaining({ kind: 'usage', hint: 'Did you mean instances?' }),
    );
  });

  it('does not change the app it was given', () => {
    const before = structuredClone(app);
    changedFields(app, ['env.A=5', 'healthChecks.0.path=/x']);
    expect(app).toEqual(before);
  });
});

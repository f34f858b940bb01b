import { describe, expect, it } from 'vitest';
import { defaultClusterName } from '../../../src/config/names.ts';
import { jsonSchema } from '../../../src/config/schema.ts';

describe('schema/devcluster.schema.json', () => {
  it('quotes the defaults', () => {
    const { properties } = jsonSchema() as { properties: Record<string, { default?: unknown; description?: string }> };
    expect(properties.nodes?.default).toBe(3);
    expect(properties.timing?.default).toBe('development');
    expect(Object.values(properties).every(({ description }) => description)).toBe(true);
  });

  it.each(['console-apps', 'load-balancer-apps'])('promises no standard port for %s, which never gets one', (name) => {
    expect(jsonSchema()).toHaveProperty(
      ['properties', 'ports', 'properties', name, 'description'],
      expect.stringContaining('Default: a free port from 20000 up'),
    );
  });
});

describe('the default name of a cluster', () => {
  it.each([
    ['ann', 'dev-ann'],
    ['Ann.Lee', 'dev-ann-lee'],
    ['ünï', 'dev-n'],
    ['', 'dev-user'],
    ['a-very-long-name-of-a-user-account', 'dev-a-very-long-name-of-a-user-'],
  ])('of %s is %s', (user, name) => {
    expect(defaultClusterName(user)).toBe(name);
  });
});

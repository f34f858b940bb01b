// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the placeholders of shell templates.
import { describe, expect, it } from 'vitest';
import { runOnTarget, withImage } from './stubbed-target.ts';

describe('an image with a placeholder', () => {
  const image = 'shop/api:${VERSION}';
  const container = { name: 'api', resources: { cpus: 0.1, mem: 32 }, image: { kind: 'DOCKER', id: image } };

  it.each([
    ['deploy app.json --no-wait', withImage(image)],
    ['deploy app.json --dry-run', { id: '/shop', apps: [{ ...withImage(image), id: 'api' }] }],
    ['diff app.json', { id: '/api', containers: [container] }],
    [`update /web --set container.docker.image=${image}`, {}],
    [`job run --image ${image}`, {}],
  ])('is refused for a target by `%s`', async (line, definition) => {
    const { code, stderr, changes } = await runOnTarget(line, definition);
    expect(stderr).toContain(`nothing fills in \${VERSION} in the image ${image}`);
    expect({ code, changes }).toEqual({ code: 2, changes: [] });
  });

  it.each(['$TAG', '${TAG#v}', '$(git describe)', '%TAG%', '<tag>', '@tag@', '{{.Tag}}', '{tag}', '{{env.UNFILLED}}'])(
    'is refused in the form %s',
    async (tag) => {
      const { stderr } = await runOnTarget('diff app.json', withImage(`api:${tag}`));
      expect(stderr).toMatch(/nothing fills in .* in the image api:.*\n.*Write "\{\{env\.\w+\}\}"/);
    },
  );

  it('only gets a warning if its name is valid', async () => {
    const { code, stderr } = await runOnTarget('diff app.json', withImage('api:__TAG__'));
    expect(stderr).toContain('nothing replaces __TAG__\n  Write "{{env.TAG}}"');
    expect(code).toBe(0);
  });
});

it.each(['api:{{env.TAG}}', `localhost:5000/a__b__c:1@sha256:${'0'.repeat(64)}`])(
  'sends the image %s to a target, with a variable in its command',
  async (image) => {
    const { changes } = await runOnTarget('deploy app.json --no-wait', {
      ...withImage(image),
      cmd: 'serve ${VERSION}',
    });
    expect(changes).toHaveLength(1);
  },
);

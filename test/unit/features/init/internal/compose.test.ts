import { expect, it } from 'vitest';
import { listComposeServices } from '../../../../../src/features/init/internal/compose.ts';
import type { Files } from '../../../cli/init-repository.ts';
import { openRepository } from '../repository.ts';

const readServices = async (files: Files) => listComposeServices(await openRepository(files), expect.unreachable);

const base = { web: { image: 'web', environment: { FROM_BASE: '1' } }, db: { image: 'postgres' } };

/** Returns the variables that `web` has in a second Compose file with these services. */
async function readVariables(services: object) {
  const files = { 'compose.yml': { services: base }, 'compose.dev.yml': { services } };
  return (await readServices(files)).findLast(({ name }) => name === 'web')?.environment;
}

const mail = { image: 'mailpit' };

it.each([
  ['the image of one service', { web: { environment: {} }, mail }],
  ['the context of a build', { web: { build: { target: 'dev' } }, mail }],
  ['one of the dependencies', { web: { image: 'web', depends_on: ['mail', 'db'] }, mail }],
])('lays a Compose file over the default one if it leaves out %s', async (_, services) => {
  expect(await readVariables(services)).toEqual({ FROM_BASE: '1' });
});

it.each([
  ['images', { web: { image: 'web' }, mail }],
  ['a build', { web: { build: '.' } }],
  ['its own dependencies', { web: { image: 'web', depends_on: ['db'] }, db: { image: 'mysql' } }],
])('reads a complete Compose file with %s by itself', async (_, services) => {
  expect(await readVariables(services)).toEqual({});
});

it("lists the default project's services with their override first, and then those of other files", async () => {
  const services = await readServices({
    'compose.a.yml': { services: { mail } },
    'compose.override.yml': { services: { db: { image: 'mysql' } } },
    'compose.yml': { services: base },
  });
  expect(services.map(({ image }) => image)).toEqual(['web', 'mysql', 'mailpit']);
});

it('takes no value from the shell', async () => {
  const web = { image: 'web:$TAG', environment: { A: 'a-$A', B: null, C: 'c' } };
  expect(await readServices({ 'compose.yml': { services: { web, db: { image: '$DB' } } } })).toMatchObject([
    { image: 'web', environment: { A: '', B: '', C: 'c' } },
    { image: '' },
  ]);
});

it('knows the other services by each of their names, and ignores a link to none', async () => {
  const services = {
    web: { depends_on: { db: { condition: 'service_started' } }, links: ['db:store', 'missing'] },
    db: { container_name: 'shop-db', networks: { back: { aliases: ['sql'] } } },
  };
  const [web] = await readServices({ 'compose.yml': { services } });
  expect(web?.dependencies).toEqual(['db', 'missing']);
  expect([...web!.peers.keys()]).toEqual(['db', 'shop-db', 'sql', 'store']);
});

it('reads a service that extends itself', async () => {
  const services = { web: { image: 'web', extends: 'web' } };
  expect(await readServices({ 'compose.yml': { services } })).toMatchObject([{ image: 'web' }]);
});

it('reports an invalid file once', async () => {
  const reported: string[] = [];
  const web = { extends: { file: '../compose.yml', service: 'web' } };
  const repository = await openRepository({ 'compose.yml': 'a: [', 'a/compose.yml': { services: { web } } });
  expect(listComposeServices(repository, (file) => reported.push(file))).toHaveLength(1);
  expect(reported).toEqual(['compose.yml']);
});

import { describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { withCredentials } from '../../../../src/cluster/access/credentials.ts';
import { chooseRuntimeAndEngine } from '../../../../src/cluster/up/choose-runtime.ts';
import { listUpstreamComponents } from '../../../../src/components/image-sets.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import type { DockerDetection } from '../../../../src/runtime/docker/engine/detect.ts';
import { makeAllocation } from '../fakes.ts';

const noDocker = {
  available: false,
  reason: 'No Docker engine answers at unix:///var/run/docker.sock',
  error: new DevclusterError('missing', 'NO_DOCKER', 'No Docker engine answers at unix:///var/run/docker.sock'),
} as DockerDetection;
const docker = (): DockerDetection => ({
  available: true,
  version: '27.1.0',
  traits: { arch: 'amd64', cgroups: 'v2' },
});

const configOf = (raw: RawConfig) => applyDefaults(raw, 'test');
const chosen = (raw: RawConfig, docker = noDocker) => chooseRuntimeAndEngine(configOf(raw), docker);
const refusal = (raw: RawConfig, docker = noDocker): DevclusterError => {
  try {
    chosen(raw, docker);
  } catch (error) {
    if (error instanceof DevclusterError) return error;
  }
  throw new Error('it was not refused');
};

describe('where Docker is only reached through a tunnel, the runtime', () => {
  const behindTunnel = { ...docker(), needsTunnel: true };
  it.each<[string, RawConfig, string | undefined]>([
    ['process', {}, undefined],
    ['process', { components: { zookeeper: { engine: 'mesos' } } }, undefined],
    ['docker', {}, 'the image of /web'],
    ['docker', { runtime: 'docker' }, undefined],
    ['docker', { engine: 'mesos' }, undefined],
    ['docker', { network: { publish: '0.0.0.0' } }, undefined],
  ])('is %s for %j and the need %s', (runtime, raw, need) => {
    expect(chooseRuntimeAndEngine({ ...configOf(raw), needs: { docker: need } }, behindTunnel).runtime).toBe(runtime);
  });
});

describe("for an app that runs from the user's folder, the runtime", () => {
  const choose = (raw: RawConfig, need?: string) =>
    chooseRuntimeAndEngine({ ...configOf(raw), needs: { process: '{{folder}} in /web', docker: need } }, docker());

  it.each<[string, RawConfig, string | undefined]>([
    ['process', {}, undefined],
    ['process', { network: { allowed: 'all' } }, undefined],
    ['docker', {}, 'the image of /db'],
    ['docker', { runtime: 'docker' }, undefined],
    ['docker', { engine: 'mesos' }, undefined],
    ['docker', { network: { allowed: [] } }, undefined],
    ['docker', { network: { allowed: ['api.example.org'] } }, undefined],
  ])('is %s for %j and the need %s', (runtime, raw, need) => {
    expect(choose(raw, need).runtime).toBe(runtime);
  });

  it('is explained with the app', () => {
    expect(choose({}).explanation).toContain('Using local processes (for {{folder}} in /web)');
  });
});

describe('the choice of runtime and engine', () => {
  it('is Docker where an engine answers, and local processes elsewhere', () => {
    expect(chosen({}, docker())).toMatchObject({ runtime: 'docker', engine: 'embedded' });
    expect(chosen({})).toMatchObject({ runtime: 'process', engine: 'embedded' });
  });

  it('is local processes for credentials, unless something else needs Docker', () => {
    const network = { credentials: true };
    expect(chosen({ network }, docker())).toMatchObject({
      runtime: 'process',
      explanation: expect.stringContaining("local processes (credentials don't work in Docker)"),
    });
    expect(chosen({ network, engine: 'mesos' }, docker()).runtime).toBe('docker');
  });

  it('reports the choice with its reason, without advertising the upstream programs', () => {
    expect(chosen({}, docker()).explanation).toBe(
      'Using Docker 27.1.0 (or --runtime process) and the embedded servers',
    );
    expect(chosen({}).explanation).toBe(
      'Using local processes (no Docker engine answers at unix:///var/run/docker.sock) and the embedded servers',
    );
  });

  it("uses no upstream agents if the engine can't use cgroups", () => {
    const without = (engine: DockerDetection) =>
      ({ ...engine, traits: { arch: 'amd64', cgroups: 'none' } }) as DockerDetection;
    expect(refusal({ runtime: 'docker', engine: 'mesos' }, without(docker()))).toMatchObject({
      kind: 'missing',
      code: 'ENGINE_WITHOUT_CGROUPS',
    });
    const zookeeper: RawConfig = { engine: 'embedded', components: { zookeeper: { engine: 'mesos' } } };
    expect(chosen({ runtime: 'docker', ...zookeeper }, without(docker())).engine).toBe('embedded');
  });

  it('uses what is configured by name, without an explanation', () => {
    expect(chooseRuntimeAndEngine(configOf({ runtime: 'process', engine: 'embedded' }), undefined)).toEqual({
      runtime: 'process',
      engine: 'embedded',
      explanation: undefined,
    });
    expect(chosen({ runtime: 'docker', engine: 'mesos' }, docker())).toMatchObject({
      runtime: 'docker',
      engine: 'mesos',
      explanation: undefined,
    });
  });

  it('refuses Docker with the reason why there is none', () => {
    expect(refusal({ runtime: 'docker' }).code).toBe('NO_DOCKER');
  });

  it('can combine the upstream ZooKeeper with embedded servers', () => {
    const raw: RawConfig = { components: { zookeeper: { engine: 'mesos' } } };
    expect(chosen(raw)).toMatchObject({ runtime: 'process', engine: 'embedded' });
    expect(chosen(raw).explanation).toContain('for all but zookeeper');
    expect(listUpstreamComponents(configOf(raw), 'embedded')).toEqual(['zookeeper']);
  });

  it('can be configured the other way round: upstream programs, except for some', () => {
    const embedded = { engine: 'embedded' } as const;
    const raw: RawConfig = {
      engine: 'mesos',
      components: { 'mesos-master': embedded, 'mesos-agent': embedded, marathon: embedded, 'mesos-dns': embedded },
    };
    expect(chosen(raw)).toMatchObject({ runtime: 'process', engine: 'mesos' });
    expect(listUpstreamComponents(configOf(raw), 'mesos')).toEqual(['zookeeper']);
  });

  it('refuses other upstream programs as local processes, with the reason', () => {
    for (const component of ['mesos-master', 'mesos-agent', 'marathon', 'mesos-dns'] as const) {
      const error = refusal({ components: { [component]: { engine: 'mesos' } } });
      expect([error.kind, error.code]).toEqual(['missing', 'ENGINE_MISSING']);
      expect(error.message).toContain(`the engine 'mesos' of ${component}`);
    }
    expect(refusal({ engine: 'mesos' }).message).toContain('engine: mesos');
  });

  it('refuses an image of ZooKeeper as a local process', () => {
    const error = refusal({ components: { zookeeper: { engine: 'mesos', image: 'zookeeper:3.9' } } });
    expect(error.message).toContain('the image of zookeeper');
  });

  it("is never a combination that can't work, whatever `auto` would choose", () => {
    const marathon = refusal({ components: { marathon: { engine: 'mesos' } } }, docker());
    expect(marathon).toMatchObject({ kind: 'usage', code: 'ENGINES_DO_NOT_MIX' });
    expect(marathon.message).toContain('an upstream Marathon needs an upstream Mesos master');
    expect(refusal({ components: { 'mesos-agent': { engine: 'mesos' } } }, docker()).message).toContain('a pair');
    expect(chosen({ components: { zookeeper: { engine: 'mesos' } } }, docker()).engine).toBe('embedded');
    expect(chosen({ engine: 'mesos', components: { marathon: { engine: 'embedded' } } }, docker()).engine).toBe(
      'mesos',
    );
  });
});

it('refuses credentials in Docker, which could not enforce them', () => {
  const config = applyDefaults({ network: { credentials: true } }, 'test');
  expect(() => withCredentials(makeAllocation(config), undefined, config, 'docker')).toThrow(
    expect.objectContaining({ code: 'CREDENTIALS_NOT_POSSIBLE' }),
  );
});

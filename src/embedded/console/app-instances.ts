/** Looks up the instances of an app in Marathon, with a short-lived cache, for the console's proxy to apps. */
import type { Clock } from '../../support/clock.ts';
import { json, type Services } from './services.ts';
import type { IsSilent } from './silent-nodes.ts';

export interface Instance {
  host: string;
  port: number;
}

export interface AppInstances {
  /**
   * Finds the usable instances of an app, in the order in which to try them. The order stays the same as long as they
   * work, since each instance only has the sessions of its own visitors.
   * @param name the parts of the app's id from the last to the first: `web.shop` is `/shop/web`
   * @param since if given, responses to requests that Marathon got before this monotonic time aren't reused
   * @returns undefined if the app doesn't exist
   * @throws HttpError if the request to Marathon fails
   */
  of(name: string, since?: number): Promise<Usable | undefined>;
  /** Reports that an instance doesn't respond, so that others are tried before it for a while. */
  failed(instance: Instance): void;
}

interface Usable {
  instances: readonly Instance[];
  /** The explanation for the user in case `instances` is empty. */
  lack: string;
}

/** Marathon's last response is reused for this long, since a page makes many requests at once. */
const freshMs = 1_000;
/**
 * If Marathon takes longer than this, its last response is used, so that apps stay reachable while it changes its
 * leader. Instances whose nodes take longer than this are tried last.
 */
const waitMs = 250;
/** An older response is never used, since another app may have got the port in the meantime. */
const usableMs = 600_000;
/** For this long, an instance that has failed is tried after the others. */
const avoidMs = 5_000;

/** A pending or completed lookup in Marathon, with the monotonic time of its request. */
interface Answer<T> {
  at: number;
  app: T;
}

export function createAppInstances(services: Services, isSilent: IsSilent, clock: Clock): AppInstances {
  const answers = new Map<string, Answer<Usable | undefined>>();
  const questions = new Map<string, Answer<Promise<Usable | undefined>>>();
  const failures = new Map<string, number>();

  const ask = (name: string) => {
    const at = clock.monotonic();
    const question = { at, app: look(services, name) };
    questions.set(name, question);
    const forget = () => void (questions.get(name) === question && questions.delete(name));
    question.app.then((app) => {
      forget();
      for (const [old, answer] of answers) if (at - answer.at > usableMs) answers.delete(old);
      if (at >= (answers.get(name)?.at ?? 0)) answers.set(name, { at, app });
    }, forget);
    return question;
  };

  const find = async (name: string, since: number | undefined): Promise<Usable | undefined> => {
    const now = clock.monotonic();
    const last = answers.get(name);
    if (last && last.at >= (since ?? now - freshMs)) return last.app;
    const asked = questions.get(name);
    const { at, app } = asked && asked.at >= (since ?? 0) ? asked : ask(name);
    if (since !== undefined || !last?.app || now - last.at > usableMs) return app;
    return new Promise((resolve) => {
      const useLast = () => resolve(last.app);
      const cancel = clock.after(Math.max(0, at + waitMs - now), useLast);
      app.then(resolve, useLast).finally(cancel);
    });
  };

  const hasFailed = ({ host, port }: Instance) =>
    clock.monotonic() - (failures.get(`${host}:${port}`) ?? Number.NEGATIVE_INFINITY) < avoidMs;
  return {
    async of(name, since) {
      const found = await find(name, since);
      if (!found) return undefined;
      const hosts = [...new Set(found.instances.map(({ host }) => host))];
      const silent = await Promise.all(hosts.map((host) => isSilent(host, waitMs)));
      const isLast = (instance: Instance) => hasFailed(instance) || silent[hosts.indexOf(instance.host)] === true;
      return { ...found, instances: byPreference(found.instances, isLast) };
    },
    failed({ host, port }) {
      const now = clock.monotonic();
      for (const [old, at] of failures) if (now - at >= avoidMs) failures.delete(old);
      failures.set(`${host}:${port}`, now);
    },
  };
}

/** Those for which `isLast` is false come first; otherwise the order stays. */
function byPreference<T>(all: readonly T[], isLast: (one: T) => boolean): T[] {
  return [...all].sort((a, b) => Number(isLast(a)) - Number(isLast(b)));
}

interface App {
  id: string;
  tasks?: Task[];
}

interface Task extends Pick<Instance, 'host'> {
  id: string;
  state: string;
  ports?: number[];
  healthCheckResults?: { alive: boolean }[];
}

async function look(services: Services, name: string): Promise<Usable | undefined> {
  const app = await findApp(services, name);
  if (!app) return undefined;
  const running = (app.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING');
  const well = running.filter(({ healthCheckResults = [] }) => healthCheckResults.every(({ alive }) => alive));
  const sorted = well.sort((a, b) => (a.id < b.id ? -1 : 1));
  // Tasks without health check results are used too, since a new leader of Marathon has checked none yet.
  const instances = byPreference(sorted, ({ healthCheckResults = [] }) => healthCheckResults.length === 0).flatMap(
    ({ host, ports: [port] = [] }) => (port === undefined ? [] : { host, port }),
  );
  const missing = well.length > 0 ? 'port' : `${running.length > 0 ? 'healthy' : 'running'} instance at the moment`;
  return { instances, lack: `${app.id} has no ${missing}` };
}

/** Parts of ids may contain dots, so a name may match other apps than the obvious one. */
async function findApp(services: Services, name: string): Promise<App | undefined> {
  const obvious = await appAt(services, `/${name.split('.').reverse().join('/')}`);
  if (obvious || !name.includes('.')) return obvious;
  const { apps } = await json<{ apps: App[] }>(await services.marathon('/v2/apps'));
  const match = apps.find(({ id }) => id.slice(1).split('/').reverse().join('.') === name);
  return match && appAt(services, match.id);
}

async function appAt(services: Services, id: string): Promise<App | undefined> {
  const answer = await services.marathon(`/v2/apps${id.split('/').map(encodeURIComponent).join('/')}`);
  if (answer.statusCode === 404) {
    answer.resume();
    return undefined;
  }
  return (await json<{ app: App }>(answer)).app;
}

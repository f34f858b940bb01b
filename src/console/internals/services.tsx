import { useEffect, useState } from 'preact/hooks';
import type { Component } from '#protocols/devcluster/components';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import { messageOf } from '#support/errors';
import { isObject } from '#support/values/is-object';
import { agents } from '../data/agents.ts';
import { componentTitle } from '../data/live.ts';
import { getJson, readResponse, retryRequest } from '../data/requests.ts';
import { navigate } from '../data/router.ts';
import { cluster } from '../data/store.ts';
import { allLines, appendText, type LogLines, mergeOverlappingLog, noLines } from '../model/log-lines.ts';
import { formatRoute } from '../model/routes.ts';
import { Choices } from '../parts/choices.tsx';
import { DescriptionList } from '../parts/description-list.tsx';
import { Loading } from '../parts/loading.tsx';
import { LogView } from '../parts/log-view.tsx';
import { visible } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

interface ServiceRef {
  node: string;
  component: Component;
  isDown: boolean;
}

const views = [
  ['log', 'Log'],
  ['settings', 'Settings'],
] as const;

/** A service's log and settings. @param item `node-1/marathon` */
export function ServicesView({ item }: { item: string | undefined }) {
  const [view, setView] = useState<'log' | 'settings'>('log');
  const currentCluster = cluster.value;
  const service = currentCluster && findService(currentCluster, item);
  if (!currentCluster) return <Loading what="the services" />;
  if (!service) return <p class="panel empty">No services of devcluster’s are here.</p>;
  const name = `${service.node}/${service.component}`;
  return (
    <div class="service">
      <select
        class="field"
        aria-label="Service"
        value={name}
        onChange={({ currentTarget }) =>
          navigate({ page: 'internals', section: 'services', item: currentTarget.value })
        }
      >
        {currentCluster.nodes.flatMap(({ name: node, services }) =>
          services.map(({ component }) => (
            <option key={`${node}/${component}`} value={`${node}/${component}`}>
              {componentTitle(component)} on {node}
            </option>
          )),
        )}
      </select>
      <nav class="panel" aria-label="Services">
        {currentCluster.nodes.map(({ name: node, services }) => (
          <section key={node}>
            <h2>{node}</h2>
            <ul>
              {services.map(({ component }) => (
                <li key={component}>
                  <a
                    href={formatRoute({ page: 'internals', section: 'services', item: `${node}/${component}` })}
                    aria-current={name === `${node}/${component}` ? 'page' : undefined}
                  >
                    {componentTitle(component)}
                  </a>
                </li>
              ))}
            </ul>
          </section>
        ))}
      </nav>
      <section class="panel filling" aria-label={`${componentTitle(service.component)} on ${service.node}`}>
        <header>
          <h2>
            {componentTitle(service.component)} on {service.node}
          </h2>
          <Choices label="About the service" options={views} chosen={view} onChoose={setView} />
        </header>
        {view === 'log' ? <ServiceLog key={name} {...service} /> : <Settings key={name} {...service} />}
      </section>
    </div>
  );
}

function findService({ nodes }: ConsoleCluster, item: string | undefined): ServiceRef | undefined {
  const all = nodes.flatMap(({ name, services }) =>
    services.map(({ component, state }) => ({ node: name, component, isDown: state === 'down' })),
  );
  return all.find(({ node, component }) => `${node}/${component}` === item) ?? all[0];
}

const tailBytes = 500_000;

function ServiceLog({ node, component }: ServiceRef) {
  const [log, setLog] = useState<LogLines>(noLines);
  const [error, setError] = useState<string>();
  useEffect(() => {
    // Browsers open six connections to a server, and other tabs need them.
    if (!visible.value) return;
    const controller = new AbortController();
    const { signal } = controller;
    const fail = (reason: unknown) => {
      if (!signal.aborted) setError(messageOf(reason));
    };
    let shownLog = log;
    const follow = () => readResponse(`logs/${node}/${component}?bytes=${tailBytes}`, showLines, signal);
    const showLines = async (response: Response) => {
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      // Each connection starts with the tail of the log, which may overlap the lines that are already shown.
      const logAtConnect = shownLog;
      let resentLog = noLines;
      for (;;) {
        const { done, value } = (await reader?.read()) ?? { done: true, value: undefined };
        if (done) return;
        // Until the connection adds something new, collect its lines and look for the overlap. After that, just append.
        if (shownLog === logAtConnect) resentLog = appendText(resentLog, value);
        shownLog =
          shownLog === logAtConnect ? mergeOverlappingLog(logAtConnect, resentLog) : appendText(shownLog, value);
        setLog(shownLog);
      }
    };
    retryRequest(follow, signal, fail).catch(fail);
    return () => controller.abort();
  }, [node, component, visible.value]);
  return <LogView lines={allLines(log)} label="Log" empty={error} />;
}

/** The path of a service's settings in its API; undefined if it doesn't have one. */
function settingsPath({ node, component }: ServiceRef): string | undefined {
  switch (component) {
    case 'marathon':
      return 'marathon/v2/info';
    case 'mesos-master':
      return 'mesos/flags';
    case 'mesos-agent': {
      const agent = agents.value?.find(({ attributes, hostname }) => attributes.node === node || hostname === node);
      return agent && `agents/${agent.id}/flags`;
    }
    case 'mesos-dns':
      return `dns/${node}/v1/config`;
    default:
      return undefined;
  }
}

function Settings(service: ServiceRef) {
  const path = service.isDown ? undefined : settingsPath(service);
  const { value, error } = useResource(
    async (signal) => (path === undefined ? {} : getJson<Record<string, unknown>>(path, signal)),
    [path],
  );
  if (path === undefined) return <p class="empty">{explainMissingSettings(service)}</p>;
  if (!value) return error ? <p class="empty">{error}</p> : <Loading />;
  const hasLeader = service.component === 'marathon' || service.component === 'mesos-master';
  return (
    <div class="content-scroll padded">
      {hasLeader && <p class="soft">Of the one that leads; the others have the same, but for their addresses.</p>}
      <DescriptionList kind="mono" entries={flattenSettings(value)} />
    </div>
  );
}

function explainMissingSettings({ component, isDown }: ServiceRef): string {
  if (isDown) return 'It is down, so its settings are unknown.';
  return component === 'mesos-agent' ? 'Mesos doesn’t list this agent yet.' : 'It doesn’t publish its settings.';
}

/** The settings that have a value, by dotted names. */
function flattenSettings(value: Readonly<Record<string, unknown>>, prefix = ''): [string, string][] {
  return Object.entries(value).flatMap(([name, each]): [string, string][] => {
    if (each === null || each === '') return [];
    if (isObject(each)) return flattenSettings(each, prefix === '' && name === 'flags' ? '' : `${prefix}${name}.`);
    return [[prefix + name, typeof each === 'string' ? each : JSON.stringify(each)]];
  });
}

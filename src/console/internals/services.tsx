import { useEffect, useState } from 'preact/hooks';
import type { Component } from '../../protocols/components.ts';
import type { ConsoleCluster } from '../../protocols/console.ts';
import { isObject } from '../../support/is-object.ts';
import { agents } from '../data/agents.ts';
import { titleOf } from '../data/live.ts';
import { ask, getJson, messageOf, untilAnswered } from '../data/requests.ts';
import { cluster } from '../data/store.ts';
import { allLines, appendText, type LogLines, noLines, rejoin } from '../model/log-lines.ts';
import { formatRoute } from '../model/routes.ts';
import { Choices } from '../parts/choices.tsx';
import { Facts } from '../parts/facts.tsx';
import { Loading } from '../parts/loading.tsx';
import { LogView } from '../parts/log-view.tsx';
import { visible } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

interface Place {
  node: string;
  component: Component;
}

const views = [
  ['log', 'Log'],
  ['settings', 'Settings'],
] as const;

/** A service's log and settings. @param item `node-1/marathon` */
export function ServicesView({ item }: { item: string | undefined }) {
  const [view, setView] = useState<'log' | 'settings'>('log');
  const known = cluster.value;
  const place = known && placeOf(known, item);
  if (!known) return <Loading what="the services" />;
  if (!place) return <p class="panel empty">No services of devcluster’s are here.</p>;
  const name = `${place.node}/${place.component}`;
  return (
    <div class="service">
      <nav class="panel" aria-label="Services">
        {known.nodes.map(({ name: node, services }) => (
          <section key={node}>
            <h2>{node}</h2>
            <ul>
              {services.map(({ component }) => (
                <li key={component}>
                  <a
                    href={formatRoute({ page: 'internals', section: 'services', item: `${node}/${component}` })}
                    aria-current={name === `${node}/${component}` ? 'page' : undefined}
                  >
                    {titleOf(component)}
                  </a>
                </li>
              ))}
            </ul>
          </section>
        ))}
      </nav>
      <section class="panel filling" aria-label={`${titleOf(place.component)} on ${place.node}`}>
        <header>
          <h2>
            {titleOf(place.component)} on {place.node}
          </h2>
          <Choices label="About the service" options={views} chosen={view} onChoose={setView} />
        </header>
        {view === 'log' ? <ServiceLog key={name} {...place} /> : <Settings key={name} {...place} />}
      </section>
    </div>
  );
}

function placeOf({ nodes }: ConsoleCluster, item: string | undefined): Place | undefined {
  const all = nodes.flatMap(({ name, services }) => services.map(({ component }) => ({ node: name, component })));
  return all.find(({ node, component }) => `${node}/${component}` === item) ?? all[0];
}

const tailBytes = 500_000;

function ServiceLog({ node, component }: Place) {
  const [log, setLog] = useState<LogLines>(noLines);
  const [error, setError] = useState<string>();
  useEffect(() => {
    // Browsers open six connections to a server, and other tabs need them.
    if (!visible.value) return;
    const ended = new AbortController();
    const { signal } = ended;
    const fail = (reason: unknown) => {
      if (!signal.aborted) setError(messageOf(reason));
    };
    let known = log;
    const follow = async () => {
      const response = await ask('GET', `logs/${node}/${component}?bytes=${tailBytes}`, undefined, signal);
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      // Each connection starts with the tail of the log, which may overlap the lines that are already shown.
      const before = known;
      let again = noLines;
      for (;;) {
        const { done, value } = (await reader?.read()) ?? { done: true, value: undefined };
        if (done) return;
        if (known === before) again = appendText(again, value);
        known = known === before ? rejoin(before, again) : appendText(known, value);
        setLog(known);
      }
    };
    untilAnswered(follow, signal, fail).catch(fail);
    return () => ended.abort();
  }, [node, component, visible.value]);
  return <LogView lines={allLines(log)} label="Log" empty={error} />;
}

/** The path of a service's settings in its API; undefined if it doesn't have one. */
function settingsPath({ node, component }: Place): string | undefined {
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

function Settings(place: Place) {
  const path = settingsPath(place);
  const { value, error } = useResource(
    async (signal) => (path === undefined ? {} : getJson<Record<string, unknown>>(path, signal)),
    [path],
  );
  if (path === undefined) return <p class="empty">{titleOf(place.component)} doesn’t publish its settings.</p>;
  if (!value) return error ? <p class="empty">{error}</p> : <Loading />;
  const leader = place.component === 'marathon' || place.component === 'mesos-master';
  return (
    <div class="content-scroll padded">
      {leader && <p class="soft">Of the one that leads; the others have the same, but for their addresses.</p>}
      <Facts kind="mono" entries={settingsIn(value)} />
    </div>
  );
}

/** The settings that have a value, by dotted names. */
function settingsIn(value: Readonly<Record<string, unknown>>, prefix = ''): [string, string][] {
  return Object.entries(value).flatMap(([name, each]): [string, string][] => {
    if (each === null || each === '') return [];
    if (isObject(each)) return settingsIn(each, prefix === '' && name === 'flags' ? '' : `${prefix}${name}.`);
    return [[prefix + name, typeof each === 'string' ? each : JSON.stringify(each)]];
  });
}

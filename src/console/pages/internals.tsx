import './internals.css';
import { EventsView } from '../internals/events.tsx';
import { AgentsView, FrameworksView, OffersView, RolesView } from '../internals/mesos.tsx';
import { NamesView } from '../internals/names.tsx';
import { RoutesView } from '../internals/routes.tsx';
import { ServicesView } from '../internals/services.tsx';
import { ZooKeeperView } from '../internals/zookeeper.tsx';
import { formatRoute, type Section, sections, sectionTitles } from '../model/routes.ts';

/** The services that the apps run on, for those who want to know how it works or write a framework. */
export function InternalsPage({ section, item }: { section: Section; item: string | undefined }) {
  return (
    <div class="page internals">
      <header>
        <h1>{sectionTitles[section]}</h1>
        <span class="grow" />
        <nav class="choices" aria-label="Internals">
          {sections.map((each) => (
            <a
              key={each}
              href={formatRoute({ page: 'internals', section: each })}
              aria-current={each === section ? 'page' : undefined}
            >
              {sectionTitles[each]}
            </a>
          ))}
        </nav>
      </header>
      {viewOf(section, item)}
    </div>
  );
}

function viewOf(section: Section, item: string | undefined) {
  switch (section) {
    case 'frameworks':
      return <FrameworksView />;
    case 'agents':
      return <AgentsView />;
    case 'roles':
      return <RolesView />;
    case 'offers':
      return <OffersView />;
    case 'zookeeper':
      return <ZooKeeperView path={item ?? '/'} />;
    case 'names':
      return <NamesView />;
    case 'routes':
      return <RoutesView />;
    case 'events':
      return <EventsView />;
    case 'services':
      return <ServicesView item={item} />;
  }
}

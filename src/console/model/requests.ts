import { type AppRequests, searchedLines } from '../../protocols/console.ts';
import { type BalancedApp, listBalancerServices } from '../../protocols/marathon-lb/services.ts';
import { plural } from './format.ts';

export function explainNoRequests(app: BalancedApp | undefined, filter: string): string {
  if (filter.trim() !== '') return 'No request matches the filter.';
  return app && listBalancerServices(app).some(({ mode }) => mode === 'http')
    ? 'No recent request has reached this app through the load balancer.'
    : 'Only HTTP requests through the load balancer are recorded. The labels HAPROXY_GROUP and HAPROXY_0_VHOST put an app behind it.';
}

export function describeRequestCount({ requests, total }: AppRequests): string {
  const part = total > requests.length ? `The newest ${requests.length} of ` : '';
  return `${part}${plural(total, 'request')} in the last ${plural(searchedLines, 'line')} of each load balancer’s log`;
}

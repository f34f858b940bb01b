import { type AppRequests, searchedLines } from '../../protocols/console.ts';
import { plural } from './format.ts';

export function explainNoRequests(filter: string): string {
  if (filter.trim() !== '') return 'No request matches the filter.';
  return 'No recent request has reached this app through its URL or the load balancer.';
}

export function describeRequestCount({ requests, total }: AppRequests): string {
  const part = total > requests.length ? `The newest ${requests.length} of ` : '';
  return `${part}${plural(total, 'request')} in the last ${plural(searchedLines, 'line')} of each log`;
}

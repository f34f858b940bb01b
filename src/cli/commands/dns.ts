import type { RecordType } from 'dns-packet';
import type { DnsReply } from '#protocols/dns/query';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, exitCodes } from '#support/errors';
import { findLocalAddressFor } from '../../cluster/access/local-address.ts';
import { explainLookupFailure, hasPlaceholder, lookUpName } from '../../cluster/dns/look-up.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { createStyle } from '../terminal/style.ts';
import { formatTable } from '../terminal/table.ts';

/** ANY only exists in questions, so dns-packet's types don't include it. */
const types: readonly RecordType[] = [
  'A',
  'AAAA',
  'SRV',
  'TXT',
  'NS',
  'SOA',
  'MX',
  'CNAME',
  'PTR',
  'ANY' as RecordType,
];

/** `dns NAME [TYPE]`: asks the first Mesos-DNS that answers. */
export async function run(context: Context<'dns'>): Promise<number> {
  const { plan, allocation } = await openCluster(context);
  const name = context.arguments.name.replace(/\.$/, '');
  const requested = (context.arguments.type ?? defaultRecordType(name)).toUpperCase();
  const type = types.find((known) => known === requested);
  if (!type)
    throw new DevclusterError('usage', 'USAGE', `'${requested}' is not a DNS record type`, {
      hint: `Types: ${types.join(', ')}.`,
    });
  if (name.length > 253 || name.split('.').some((label) => label === '' || label.length > 63))
    throw new DevclusterError('usage', 'USAGE', `'${name}' is not a DNS name`, {
      hint: adaptCommands('For instance: devcluster dns web.shop.samples.marathon.mesos'),
    });
  const reply = await lookUpName({ plan, allocation }, name, type);
  const { rcode, answers, authorities, additionals } = reply;
  if (hasPlaceholder(plan, reply))
    context.progress.note(
      `${name} isn't in \`network.allowed\`, so tasks get this placeholder, and their connections are refused.`,
    );
  else if (plan.runtime === 'docker' && answers.length > 0 && !findLocalAddressFor(plan.nodes[0]!.allocation.address))
    context.progress.note(
      adaptCommands('Only tasks reach these addresses. `devcluster apps` shows where this machine reaches them.'),
    );
  const explanation = explainLookupFailure({ plan, allocation }, name, rcode);
  if (explanation) context.progress.note(explanation);
  else if (rcode === 'NXDOMAIN' && name.includes('.marathon.') && name.endsWith(`.${plan.domain}`))
    context.progress.note(adaptCommands('No app with a running task has this name. See `devcluster apps`.'));
  context.output.result(
    { name, type, rcode, answers, authorities, additionals },
    formatDnsReply(name, type, reply, context.output.style),
  );
  return reply.answers.length > 0 ? exitCodes.ok : exitCodes.notFound;
}

/** Names of services begin with an underscore, and have SRV records instead of addresses. */
export function defaultRecordType(name: string): RecordType {
  return name.startsWith('_') ? 'SRV' : 'A';
}

/** Formats a DNS reply. If it has no answers, its SOA record is left out, since that only names the authority. */
export function formatDnsReply(
  name: string,
  type: RecordType,
  { rcode, answers, authorities }: DnsReply,
  style = createStyle(false),
): string {
  if (rcode !== 'NOERROR') return `${rcode}: ${name} ${type}`;
  if (answers.length === 0) {
    const usual = defaultRecordType(name);
    return `${rcode}: ${name} has no ${type} record${type === usual ? '' : `; try ${usual}`}`;
  }
  return formatTable(
    [...answers, ...authorities].map((answer) => [
      answer.name,
      'ttl' in answer ? String(answer.ttl ?? 0) : '',
      answer.type,
      'data' in answer ? describeData(answer.data) : '',
    ]),
    style,
  );
}

function describeData(data: unknown): string {
  if (typeof data === 'string') return data;
  if (data !== null && typeof data === 'object' && 'target' in data) {
    const { priority, weight, port, target } = data as Record<string, unknown>;
    return `${String(priority)} ${String(weight)} ${String(port)} ${String(target)}`;
  }
  return JSON.stringify(data);
}

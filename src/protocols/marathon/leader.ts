import { type HttpCall, httpJson } from '../../support/http/client.ts';

/**
 * Asks the server of an event stream for the `host:port` of the leading Marathon.
 * @param url the URL of the event stream
 * @param call the settings with which the stream was requested
 */
export async function findMarathonLeader(url: string, call: HttpCall): Promise<string | undefined> {
  const { headers, maxRedirects: _, ...rest } = call;
  const { json } = await httpJson<{ leader?: string }>(url.replace(/\/v2\/events.*$/, '/v2/leader'), {
    ...rest,
    headers: { ...headers, Accept: 'application/json' },
  });
  return json?.leader;
}

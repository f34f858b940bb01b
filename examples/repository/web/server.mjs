import { resolveSrv } from 'node:dns/promises';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const { TITLE, QUOTES_SRV } = process.env;

/** Mesos-DNS takes about a second to learn the address of a new task, so a failed request is repeated. */
async function fetchQuote(attempts = 10) {
  try {
    // In production, other agents reach a bridge network only through the agent's address and the host port.
    const [{ name, port }] = await resolveSrv(QUOTES_SRV);
    return await (await fetch(`http://${name}:${port}/`, { signal: AbortSignal.timeout(1000) })).text();
  } catch (error) {
    if (attempts === 1) return String(error);
    await sleep(500);
    return fetchQuote(attempts - 1);
  }
}

createServer(async (request, response) => {
  response.end(request.url === '/health' ? 'ok' : `${TITLE}: ${await fetchQuote()}\n`);
}).listen(3000);
process.on('SIGTERM', () => process.exit());

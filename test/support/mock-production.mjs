// Stands in for a company's network, at the addresses of mock-production.ts. Prints a line when all servers listen.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import dnsPacket from 'dns-packet';

const { nameserver, addressesByName } = JSON.parse(process.argv[2]);

function answerQuery({ id, questions }) {
  const address = addressesByName[questions[0].name.toLowerCase()];
  const answers = address && questions[0].type === 'A' ? [{ type: 'A', name: questions[0].name, data: address }] : [];
  const nameError = 3;
  return { type: 'response', id, flags: dnsPacket.RECURSION_AVAILABLE | (address ? 0 : nameError), questions, answers };
}

function serve(host, port, respondByUdp, respondByTcp) {
  const udp = createSocket('udp4').bind(port, host);
  udp.on('message', (message, from) => udp.send(respondByUdp(message), from.port, from.address));
  const tcp = createServer((socket) =>
    socket.on('error', () => {}).once('data', (data) => socket.end(respondByTcp(data))),
  );
  return Promise.all([once(udp, 'listening'), once(tcp.listen(port, host), 'listening')]);
}

const greet = () => 'reached';
for (const host of new Set(Object.values(addressesByName)))
  for (const port of [443, 5432]) await serve(host, port, greet, greet);
await serve(
  nameserver,
  53,
  (query) => dnsPacket.encode(answerQuery(dnsPacket.decode(query))),
  (query) => dnsPacket.streamEncode(answerQuery(dnsPacket.streamDecode(query))),
);
console.log('listening');
process.stdin.resume().once('end', () => process.exit());

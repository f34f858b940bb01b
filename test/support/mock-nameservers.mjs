// Nameservers on port 53 for a network namespace: node mock-nameservers.mjs ADDRESS=ANSWER…
// ANSWER is the IPv4 address that every name has there, or `silent`. Prints a line when all of them listen.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import dnsPacket from 'dns-packet';

for (const argument of process.argv.slice(2)) {
  const [address, answer] = argument.split('=');
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4').bind(53, address);
  await once(socket, 'listening');
  if (answer === 'silent') continue;
  socket.on('message', (message, from) => {
    const { id, questions } = dnsPacket.decode(message);
    const answers = questions.filter(({ type }) => type === 'A').map(({ name }) => ({ type: 'A', name, data: answer }));
    const flags = dnsPacket.RECURSION_AVAILABLE;
    socket.send(dnsPacket.encode({ type: 'response', id, flags, questions, answers }), from.port, from.address);
  });
}
console.log('listening');
process.stdin.resume().once('end', () => process.exit());

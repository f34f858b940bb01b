import { createServer } from 'node:http';

const { TITLE, QUOTES_URL } = process.env;

createServer(async (_request, response) => {
  const quote = await fetch(QUOTES_URL).then((reply) => reply.text(), String);
  response.end(`${TITLE}: ${quote}\n`);
}).listen(3000);
process.on('SIGTERM', () => process.exit());

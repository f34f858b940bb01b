import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import postgres from 'postgres';

const sql = postgres(process.env.DATABASE_URL);

createServer(async (request, response) => {
  if (request.method === 'POST') await sql`insert into notes (body) values (${await text(request)})`;
  const notes = await sql`select body from notes order by id`;
  response.setHeader('content-type', 'application/json').end(JSON.stringify(notes.map(({ body }) => body)));
}).listen(3000);

process.on('SIGTERM', () => process.exit());

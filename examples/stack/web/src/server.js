import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import postgres from 'postgres';

// By default, the driver waits ever longer before it reconnects to a database that was stopped.
const sql = postgres(process.env.DATABASE_URL, { backoff: 0 });

createServer(async (request, response) => {
  // The health check doesn't query the database, or Marathon would kill the app whenever the database stops.
  if (request.url === '/health') return response.end();
  try {
    if (request.method === 'POST') await sql`insert into notes (body) values (${await text(request)})`;
    const notes = await sql`select body from notes order by id`;
    response.setHeader('content-type', 'application/json').end(JSON.stringify(notes.map(({ body }) => body)));
  } catch (error) {
    console.error(error);
    response.writeHead(500).end();
  }
}).listen(3000);

process.on('SIGTERM', () => process.exit());

import { createServer } from 'node:http';

createServer((_request, response) => response.end('Measure twice.')).listen(3000);
process.on('SIGTERM', () => process.exit());

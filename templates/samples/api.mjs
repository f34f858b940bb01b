// Between web and db; finds the database by its SRV record in Mesos-DNS.
import { ask, serve } from './serve.mjs';

serve(async (request, url, body) => {
  if (!['/', '/products'].includes(url.pathname)) return { status: 404, body: 'try /products\n' };
  const { hostPort: db, json: items } = await ask(process.env.DB, '/items', { method: request.method, body });
  return { type: 'application/json', body: JSON.stringify({ db, servedBy: process.env.MESOS_TASK_ID, items }) };
});

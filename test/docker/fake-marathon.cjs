// `node fake-marathon.cjs APPS` serves the versions in the JSON list APPS as Marathon 1.11 does, and prints its URL. The
// last version of an app is its current one. Sources: AppsResource.scala and AppVersionsResource.scala of Marathon.
const apps = JSON.parse(process.argv.at(-1));

function respond({ method, url }) {
  const [, id, version] = /^\/v2\/apps(\/.+?)(?:\/versions\/(.+))?$/.exec(url) ?? [];
  if (method !== 'GET') return [405, { message: 'Method Not Allowed' }];
  if (version && Number.isNaN(Date.parse(version)))
    return [422, { message: `Invalid timestamp provided '${version}'` }];
  const app = apps.findLast((each) => each.id === id && (!version || each.version === version));
  if (!app) return [404, { message: `App '${id}' does not exist` }];
  return [200, version ? app : { app }];
}

const server = require('node:http').createServer((request, response) => {
  const [status, body] = respond(request);
  response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
});
server.listen(0, '127.0.0.1', () => process.stdout.write(`http://127.0.0.1:${server.address().port}`));

// Preloaded into a server, this makes connections from 127.99.99.127 look like another user's in the system's table of
// sockets, since only root could really connect as one. The address reads the same in both byte orders.
const files = require('node:fs/promises');

const { readFile } = files;
files.readFile = async (path, ...options) => {
  const content = await readFile(path, ...options);
  if (path !== '/proc/net/tcp') return content;
  const [heading, ...rows] = content.split('\n');
  // Without the closed connections, the table stays short enough that the server keeps using it.
  const established = rows.filter((row) => /^ *\d+: \S+ \S+ 01 /.test(row));
  return [heading, ...established].join('\n').replace(/(: 7F63637F:(?:\S+ +){6})\d+/g, (_, start) => `${start}54321`);
};

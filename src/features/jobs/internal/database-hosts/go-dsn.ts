// Parses `[user[:password]@][tcp](host[:port])/name`, which Go's driver for MySQL uses.
import { type Address, parseHostList } from './host-list.ts';
import { isCredentialName, type Setting } from './names.ts';

export function parseGoDsn({ name, value }: Setting): Address[] {
  if (isCredentialName(name)) return [];
  return [...value.matchAll(/(?:\btcp[46]?|@)\(([^()]+)\)/g)].flatMap(([, hosts]) => parseHostList(hosts!, true));
}

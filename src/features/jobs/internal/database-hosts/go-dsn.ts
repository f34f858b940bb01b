// Parses `[user[:password]@][tcp](host[:port])/name`, which Go's driver for MySQL uses.
import { type Address, parseHostList } from './host-list.ts';
import { isCredentialName, type Setting } from './names.ts';

const hostsInParentheses = /(?:\btcp[46]?|@)\(([^()]+)\)/g;

export function parseGoDsn({ name, value }: Setting): Address[] {
  if (isCredentialName(name)) return [];
  return [...value.matchAll(hostsInParentheses)].flatMap(([, hosts]) => parseHostList(hosts!, true));
}

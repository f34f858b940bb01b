// Parses `jdbc:oracle:thin:[user/password]@[[protocol:]//]host[,host…][:port][/service]`. Other JDBC addresses are
// URLs, and Oracle's `(HOST=…)` is a key with a value.
import { type Address, parseHostList, removeLogin, removeParameters } from './host-list.ts';
import type { Setting } from './names.ts';

const quotedLogin = /^[^\s@/]*\/"[^"]*"/;
const oracleDriverPrefix = /\boracle:\w+:/;
const protocolPrefix = /^(\w+:)?\/\//;
const hostListEnd = /["'(;]/;

export function parseOracleJdbc({ value }: Setting): Address[] {
  const [, ...addresses] = value.split(oracleDriverPrefix);
  return addresses.flatMap((address) => {
    const word = address.replace(quotedLogin, '').split(/\s/, 1)[0]!;
    if (!word.includes('@')) return [];
    const target = removeLogin(removeParameters(word, word.indexOf('@')));
    return parseHostList(target.replace(protocolPrefix, '').split(hostListEnd, 1)[0]!, true);
  });
}

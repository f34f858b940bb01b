// Finds the hosts of databases in a variable or a command. Unlike the preflight check, it prefers a false alarm to a miss.
import { splitWords } from '../../support/text/split-words.ts';

const databaseWord =
  /^(db|(maria|influx|dynamo|couch|cockroach|timescale|rethink|arango|document|cosmos|ti|app)db|db(host|server|url|uri|conn)\w*|database\w*|datasource|dsn|jdbc|r2dbc|odbc|rds|\w*sql\w*|pg|pg(host|bouncer)\w*|postg\w+|mongo\w*|rediss?|oracle|cassandra|scylla|clickhouse|cockroach|couchbase|elastic(search)?|es|opensearch|neo4j|bolt|snowflake|redshift|ecto|flyway|liquibase|typeorm|connectionstrings?)$/;
const databasePorts = new Set([1433, 1521, 3306, 5432, 5433, 5439, 6379, 6432, 7687, 9042, 9200, 26_257, 27_017]);
/** Matches a name whose value is a host even without a scheme or a port. */
const hostKey =
  /(host(?![_-]?(auth|key|name_?verif|port))|(servers?(_?name)?|addr(ess(es)?)?|endpoints?|points?|nodes|seeds|^source|url|uri|master|primary|replica|writer|reader|^-h)[_-]?\d*$)/i;
/** Under any other name, a value needs a port, an IP address or a common domain, since files and classes have dots too. */
const evidentHost =
  /:\d{3,5}\b|^\d+(\.\d+){3}$|\.(com|net|org|io|co|uk|de|eu|cloud|internal|corp|lan|local|consul|mesos|directory)$/i;
const credentialKey = /(pass(word|wd)?|pwd|token|key|user(name)?)$/i;
const hostAndPort = /^(?:tcp:)?(?:\[([\da-f:.]+)\]|([a-z\d][\w.-]*?))\.?(?::(\d*|\$.*))?(?:[:/\\?#].*)?$/i;
const url = /(?<![\w+:])([\w+:]+):\/\/([^\s"'`]*)/g;
/** Matches `key=value`, `"key": "value"`, `key: value` and `--key value`. */
const pair = /(?<![\w.-])(?=(?:([\w.-]+)(?:["']? ?= ?|["']:\s?|: )|(-[\w.-]+) )["']?([^\s"'`;&()]{1,2000}))/g;

function isAboutDatabase(name: string): boolean {
  const words = [...splitWords(name), ...name.toLowerCase().split(/[^a-z\d]+/)];
  const isDatabaseWord = (word: string) => databaseWord.test(word) || databaseWord.test(word.replace(/\d+$/, ''));
  return words.some(isDatabaseWord) || /conn(ection)?_?str/i.test(name);
}

/** @returns the hosts in lowercase */
export function findDatabaseHosts(name: string, written: string): string[] {
  // A shell would use the default of `${HOST:-db}`, and `-hdb` means `-h db`.
  const value = written.replace(/\$\{\w+:-?([^{}]*)\}/g, '$1').replace(/ -h(?!ost|elp)(?=\w)/g, ' -h ');
  const pairs = [...value.matchAll(pair)].map(([, key, option, text]) => ({
    key: (key ?? option)!.replace(/^-D/, ''),
    text: text!,
  }));
  // A plain `host` belongs to a database if the text has a word such as `dbname`, `psql` or `Database` too.
  const hasContext = isAboutDatabase(name) || isAboutDatabase(value) || /\b(dbname|initial catalog)\b/i.test(value);
  const isPlainKey = (key: string) => /^-*(h|host(name|addr)?|server(name)?|addr(ess)?|source)$/i.test(key);
  const hosts = [
    ...findInValue(name, value, isAboutDatabase(name)),
    ...pairs.flatMap(({ key, text }) =>
      findInValue(key, text, isAboutDatabase(key) || (hasContext && isPlainKey(key))),
    ),
  ];
  return [...new Set(hosts)];
}

function findInValue(key: string, value: string, isDatabase: boolean): string[] {
  const inUrls = [...value.matchAll(url)].flatMap(([, scheme = '', rest = '']) => {
    if (/sqlite|file|unix/i.test(scheme)) return [];
    // An error tracker's address is called a DSN too.
    const isNamed = /^https?$/i.test(scheme) ? isAboutDatabase(key.replace(/dsn/i, '')) : isDatabase;
    return listAuthorities(rest).flatMap((each) => parseHosts(each, isNamed || isAboutDatabase(scheme)));
  });
  if (credentialKey.test(key)) return inUrls;
  // Go's driver for MySQL writes `@tcp(host:port)`, and Oracle's `jdbc:oracle:thin:@//host:port`.
  const inDrivers = [...value.matchAll(/(?:\btcp|@)\(([^()]+)\)|oracle:\w+:\S{0,200}@(?:\/\/)?([^\s"'(]+)/g)];
  const bare = value.replace(/\?\w+=.*/, '').replace(/^\[(?=["'])|(?<=["'])\]$|["']/g, '');
  const isBare = !/:\/\/|=|^\s*\{|^(sqlite|file|jdbc|unix)\w*:|\.(db|sqlite3?)$/.test(bare);
  const isHost = isDatabase && (hostKey.test(key) || evidentHost.test(bare));
  return [
    ...inUrls,
    ...inDrivers.flatMap(([, mysql, oracle]) => parseHosts((mysql ?? oracle)!, true)),
    ...(isBare ? parseHosts(bare.slice(bare.lastIndexOf('@') + 1), isHost) : []),
  ];
}

/** A password may have a slash, and a query an `@`, so the host is looked for in both places. */
function listAuthorities(rest: string): string[] {
  const cut = (text: string) => text.split(/[/?#;]/, 1)[0]!;
  const afterLogin = (text: string) => text.slice(text.lastIndexOf('@') + 1);
  return [afterLogin(cut(rest)), cut(afterLogin(rest.replace(/[?;&][\w.]+=.*/, '')))].filter(
    (each) => !/^[^[:]*:\d*[^\d,$]/.test(each),
  );
}

/** Parses a list of `host[:port]`. Unless they are known to be databases, only a database's port counts. */
function parseHosts(list: string, isDatabase: boolean): string[] {
  return list.split(/[\s,]+/).flatMap((item) => {
    const [, address, name, port] = hostAndPort.exec(item) ?? [];
    const host = (address ?? name)?.toLowerCase();
    return host &&
      !/^(\d+|true|false|yes|no|none|null|disabled)$/.test(host) &&
      (isDatabase || databasePorts.has(Number(port)))
      ? host
      : [];
  });
}

// Lists the keys and options within a text: libpq's `host=db dbname=shop`, .NET's `Server=db;Database=shop`, Oracle's
// `(HOST=db)`, a URL's `?host=db`, Java's `-Ddb.host=db`, JSON, YAML, and options such as `--host db` and `-hdb`.
import { decodePercent } from './host-list.ts';
import { isAboutDatabase, isCredentialName, type Setting } from './names.ts';

/** Each of these matches a key with its separator. Quotes are ignored, so that no password can hide the next key. */
const keyPatterns = [
  /(?<![\w.-])([\w.-]+)["']? *= */g, // key=value
  /(?<![\w.-])([\w.-]+)(?:["']:\s*|: +)/g, // "key": "value" and key: value
  /(?<![\w.-])(-[\w.-]+) +/g, // --key value
  /(?<= )(-h)(?!ost|elp)(?=\w)/g, // -hvalue
];
/** A value may have further keys, as in `--set=db.host=db`. Their number is limited, which keeps the time linear. */
const valuePattern = /^["']?((?:[^\s"'`;&()=]+=*){1,8})/;
const maxValueLength = 2000;
/** These keys belong to a database if the text has a word such as `dbname` or `psql` too. */
const plainKey = /^-*(h|host(name|addr)?|server(name)?|addr(ess)?|source|partner)$/i;
const connectionKey = /\b(dbname|initial catalog|connect_data)\b/i;
const mailServer = /^(smtp|email-smtp|smtp-relay)\./i;
/** After these, a key is a script's variable, as in `psql -v host=…`, a task's variable, or a column in a statement. */
const dataPrefixes = [
  /\b(psql|sqlcmd)\b([^;&|\n]|\\\n)*\s(-v +|--(set|variable)[ =]+)["']?$/,
  /\b(rails|rake)( +[\w:=.-]+)+ +$/,
  /\b(update +\S+ +set|where) +$/i,
];
const maxPrefixLength = 500;
const urlParameter = /[?&]([\w.-]+)=([^&\s"]+)/g;
const javaPropertyPrefix = /^-D/;

export function listKeyValues({ value: text, isDatabase }: Setting): Setting[] {
  const hasContext = isDatabase || isAboutDatabase(text) || connectionKey.test(text);
  return [text, ...decodeParameters(text)].flatMap((each) => parseKeyValues(each, hasContext));
}

/** Lists a URL's encoded parameters as `key=value`. Decoding the whole URL would turn a password into separators. */
function decodeParameters(text: string): string[] {
  return [...text.matchAll(urlParameter)]
    .filter(([, key, value]) => value!.includes('%') && !isCredentialName(key!))
    .map(([, key, value]) => `${key}=${decodePercent(value!.replaceAll('+', ' '))}`);
}

function parseKeyValues(text: string, hasContext: boolean): Setting[] {
  const matches = keyPatterns.flatMap((pattern) => [...text.matchAll(pattern)]).sort((a, b) => a.index - b.index);
  return matches.flatMap(({ 0: match, 1: key = '', index }) => {
    const name = key.replace(javaPropertyPrefix, '');
    const start = index + match.length;
    const value = valuePattern.exec(text.slice(start, start + maxValueLength))?.[1];
    if (value === undefined) return [];
    const isPlainHost = hasContext && plainKey.test(name) && !mailServer.test(value);
    const prefix = text.slice(Math.max(0, index - maxPrefixLength), index);
    const isData = isPlainHost && !name.startsWith('-') && dataPrefixes.some((each) => each.test(prefix));
    return { name, value, isDatabase: isPlainHost || isAboutDatabase(name), isData };
  });
}

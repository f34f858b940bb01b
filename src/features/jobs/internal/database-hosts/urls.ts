// Parses `scheme://[user[:password]@]host[:port][,host…][/name]`, which most JDBC drivers use too.
import {
  type Address,
  decodePercent,
  findHostsAfterLogin,
  parseHostList,
  removeLogin,
  removeParameters,
} from './host-list.ts';
import { isAboutDatabase, isMailerName, namesDatabase, type Setting } from './names.ts';

const urlStart = /(?<![\w+:])([\w+:]+):\/\//g;
const fileScheme = /sqlite|file|unix/i;
/** These schemes name a mail server, a message broker, or something inside a Symfony app. */
const otherScheme = /^((\w+\+)?smtps?|amqps?|doctrine|sync|memory)$/i;
/** What follows the colon isn't a port, so this is the start of a password. */
const unfinishedLogin = /^[^[:]*:\d*[^\d,$]/;
const userAndColon = /^[^\s/:]*:/;
const separatorBeforeUrl = /[\s,;="'`]/;
const authorityEnd = /[/?#;]/;
const spaceOrQuote = /[\s"'`]/;
const commandEnd = /\n| && /;
const bracketedText = /^\[[^\]]*\]$/;

export function parseUrls(setting: Setting): Address[] {
  return splitUrls(setting.value).flatMap(({ scheme, rest, isWholeValue }) => {
    if (fileScheme.test(scheme)) return [];
    const isDatabase = isDatabaseUrl(scheme, setting);
    return listAuthorities(rest, isWholeValue).flatMap((hosts) =>
      // The path of a socket may have an encoded space.
      parseHostList(decodePercent(hosts).split(' ', 1)[0]!, isDatabase),
    );
  });
}

function isDatabaseUrl(scheme: string, { name, isDatabase }: Setting): boolean {
  // An error tracker's address is called a DSN too.
  if (/^https?$/i.test(scheme)) return namesDatabase(name);
  // Celery has a scheme of its own for Redis Sentinel.
  if (/^sentinels?$/i.test(scheme)) return true;
  return isAboutDatabase(scheme) || (isDatabase && !otherScheme.test(scheme) && !isMailerName(name));
}

/**
 * A URL's `rest` reaches to the next URL that follows a separator, since another `://` may be part of its password. A
 * URL that starts the text reaches to the text's end.
 */
function splitUrls(text: string): { scheme: string; rest: string; isWholeValue: boolean }[] {
  const starts = [...text.matchAll(urlStart)];
  let nextSeparate = text.length;
  let next = text.length;
  const urls = starts.reverse().map(({ 0: start, 1: scheme = '', index }) => {
    const isSeparate = index === 0 || separatorBeforeUrl.test(text[index - 1]!);
    const end = isSeparate ? nextSeparate : next;
    const rest = text.slice(index + start.length, index === 0 ? undefined : end);
    next = index;
    if (isSeparate) nextSeparate = index;
    return { scheme, rest, isWholeValue: index === 0 };
  });
  return urls.reverse();
}

/** Drivers disagree about passwords that aren't percent-encoded, so this lists each place where the hosts may be. */
function listAuthorities(rest: string, isWholeValue: boolean): string[] {
  const cutPath = (text: string) => text.split(authorityEnd, 1)[0]!;
  const word = rest.split(spaceOrQuote, 1)[0]!;
  const standard = removeLogin(cutPath(word));
  const isUnfinished = unfinishedLogin.test(standard);
  // A password may have spaces and quotes, but in a command these usually end the URL.
  const line = rest.split(isWholeValue ? '\n' : commandEnd, 1)[0]!;
  const endsInPassword = isUnfinished && !word.includes('@');
  const address = endsInPassword && isWholeValue ? line : word;
  // A password may have a slash, and a parameter an `@`.
  const lenient = cutPath(removeLogin(removeParameters(address, isUnfinished ? address.indexOf('@') + 1 : 0)));
  const hasPassword = userAndColon.test(rest) && (isUnfinished || isWholeValue || cutPath(word).includes('@'));
  const last = hasPassword ? findHostsAfterLogin(isWholeValue || endsInPassword ? line : word) : undefined;
  return [standard, lenient, last ?? ''].map(removeListBrackets).filter((hosts) => !unfinishedLogin.test(hosts));
}

/** MySQL's driver accepts `[host:port,host:port]`. */
function removeListBrackets(hosts: string): string {
  return bracketedText.test(hosts) && hosts.includes(',') ? hosts.slice(1, -1) : hosts;
}

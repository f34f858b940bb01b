// A webhook's URL has its token in the path, where no pattern can tell it from other words.
import { valueOr } from '../errors.ts';
import { removedMarker } from './uri-credentials.ts';

/** The groups are the scheme, the authority and the rest. JSON inside a text may escape its slashes. */
const urlPattern = /(?<![a-z\d+])([a-z][a-z\d+]{0,30}:\\*\/\\*\/)([^\s"<>/?#;\\]*)([^\s"<>]*)/gi;
/** Matches the rest of a URL whose scheme, or whose whole beginning, has been masked. The first group ends with the host. */
const maskedUrlPattern = /(\(removed\)(?::\\*\/\\*\/[^\s"<>/?#;\\]*)?)(\\*[/?#][^\s"<>]*)/g;
/** These characters after a URL belong to the sentence or the command around it. */
const closingPattern = /(?:['`,.:;\\\]]|(?<!\(removed)\)){1,8}$/;

/** Keeps only the scheme, host and port of each URL in a text. The path of a Unix socket stays, since that is its address. */
export function cutUrls(text: string): string {
  const withoutMaskedUrls = text.replace(maskedUrlPattern, (_, start: string, rest: string) => start + cutRest(rest));
  return withoutMaskedUrls.replace(urlPattern, (url, scheme: string, authority: string, rest: string) => {
    if (scheme === 'unix://') return url;
    const host = authority.replace(/^.*@/, `${removedMarker}@`);
    return scheme + host + cutRest(rest);
  });
}

function cutRest(rest: string): string {
  const closing = closingPattern.exec(rest)?.[0] ?? '';
  return rest.length - closing.length > 1 ? `/${removedMarker}${closing}` : rest;
}

/** Lists the parts of the paths and queries in a text's URLs that may be tokens, which a program may print alone. */
export function listUrlTokens(text: string): string[] {
  const parts = Array.from(text.matchAll(urlPattern), ([, , , rest = '']) => rest.split(/[/?#&=;,'\\]/)).flat();
  return parts.filter((part) => part.length >= 16 || (part.length >= 8 && /\d|[a-z][A-Z]/.test(part)));
}

/** Undoes the percent-encoding of a text, and gives a scheme to the URLs in it that begin with their host. */
export function spellOutUrls(text: string): string {
  const decoded = text.replace(/%(?:25)*([2-7][\da-f])/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return decoded.replace(/(?<![\w./:-])(?=\w[\w-]*[.:][\w.:-]+[/?])/g, 'http://');
}

/** Lists the passwords in a text's URLs, as they are written and decoded. A long user's name without one is a token. */
export function listUrlPasswords(text: string): string[] {
  return [...text.matchAll(urlPattern)].flatMap(([, , authority = '']) => {
    const password = /:(.+)@/.exec(authority)?.[1] ?? /^([^:]{16,})@/.exec(authority)?.[1];
    return password ? [password, valueOr(() => decodeURIComponent(password), password)] : [];
  });
}

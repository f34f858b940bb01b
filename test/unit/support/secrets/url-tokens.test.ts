import { expect, it } from 'vitest';
import { cutUrls, listUrlPasswords, listUrlTokens, spellOutUrls } from '#support/secrets/url-tokens';

it.each([
  ['https://hooks.example.com/services/T0/B0/token', 'https://hooks.example.com/(removed)'],
  ['https://example.com:8443?code=token', 'https://example.com:8443/(removed)'],
  ['wss://[::1]:80#token', 'wss://[::1]:80/(removed)'],
  ['amqp://token@queue', 'amqp://(removed)@queue'],
  ['jdbc:sqlserver://db:1433;key=token', 'jdbc:sqlserver://db:1433/(removed)'],
  ['http://a/token,http://b/token', 'http://a/(removed)'],
  ["curl 'http://a/token' && echo (http://b/token).", "curl 'http://a/(removed)' && echo (http://b/(removed))."],
  [String.raw`{"hook":"https:\/\/a\/token"}`, String.raw`{"hook":"https:\/\/a/(removed)"}`],
  ['curl (removed)/services/token', 'curl (removed)/(removed)'],
  ['(removed)://a:80/token', '(removed)://a:80/(removed)'],
  ['http://a/b?key=(removed)', 'http://a/(removed)'],
])('cuts the URLs in %s', (text, expected) => {
  expect(cutUrls(text)).toBe(expected);
});

it.each(['http://a:80', 'see http://a/.', 'zk://a:2181,b:2181', 'unix:///run/docker.sock', '/v2/apps'])(
  'leaves %s as it is',
  (text) => expect(cutUrls(text)).toBe(text),
);

it("lists the parts of a URL's path and query that may be tokens, but no ordinary words", () => {
  const url = 'https://hooks1.example.com/services/T0AAAAAAA/plum-otter-lantern?channel=ZrLmNvXk';
  expect(listUrlTokens(url)).toEqual(['T0AAAAAAA', 'plum-otter-lantern', 'ZrLmNvXk']);
});

it.each([
  ['https%3A%2F%2Fa.example%252Ftoken', 'https://a.example/token'],
  ['--to=a.example/token db:80?token', '--to=http://a.example/token http://db:80?token'],
  ['/srv/app.d/file https://a.example/b.c/d 100%', '/srv/app.d/file https://a.example/b.c/d 100%'],
])('spells out the URLs in %s', (text, expected) => {
  expect(spellOutUrls(text)).toBe(expected);
});

it("lists a URL's password in both forms, and a token in place of the user", () => {
  const text = 'postgres://anna:a%40b@db https://0123456789abcdef@errors.example.com ssh://git@example.com';
  expect(new Set(listUrlPasswords(text))).toEqual(new Set(['a%40b', 'a@b', '0123456789abcdef']));
});

export const removedMarker = '(removed)';

/** The passwords, tokens and signatures in URIs. Each pattern ends with the group `secret`. */
export const uriSecretPatterns: readonly RegExp[] = [
  // https://user:password@host, also with characters that should have been escaped
  /:\/\/[^\s"'/:@]{0,200}:(?!\d{1,5}(?:[/\s"']|$))(?<secret>[^\s"']{1,500})(?=@)/g,
  // https://token@host
  /https?:\/\/(?<secret>[^\s"'/:@]{8,500})(?=@)/g,
  // ?private_token=… and &X-Amz-Signature=…; a colon after the URI belongs to the sentence.
  /[?&][\w.-]{0,60}(?:token|password|secret|credential|signature|sig|key)=(?<secret>[^\s"'&]{1,4000}?)(?=:?(?:[\s"'&]|$))/gi,
];

/** Cleans the URIs in an error's message. Every command loads the errors, so they do without `maskSecrets`. */
export function hideUriCredentials(message: string): string {
  if (!message.includes('://')) return message;
  const hide = (match: string, secret: string) => match.slice(0, -secret.length) + removedMarker;
  return uriSecretPatterns.reduce((text, pattern) => text.replace(pattern, hide), message);
}

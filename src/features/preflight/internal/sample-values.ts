/**
 * Guesses texts that a simple regular expression matches, such as `rack-1` to `rack-3` for `rack-[1-3]`. The caller
 * must test them, since only alternatives, classes, dots and quantifiers are considered.
 */
export function guessMatches(pattern: string, count: number): string[] {
  const guesses = Array.from({ length: count }, (_, variant) => {
    const choose = (options: readonly string[]) => options[variant % options.length] ?? '';
    const flat = pattern
      .replace(/\(\?[a-z]+\)|^\^|\$$/g, '')
      .replace(/\((?:\?:)?([^()]*)\)/g, (_group, inner: string) => choose(inner.split('|')));
    return choose(flat.split('|')).replace(atom, (_atom, text: string, times = '1') =>
      (choose(listCharacters(text)) || text.replace('\\', '')).repeat(Math.min(Number(times), 20)),
    );
  });
  return [...new Set(guesses)];
}

/** One character or class, with its quantifier. */
const atom = /(\[[^\]]+\]|\\p\{\w+\}|\\.|.)(?:\{(\d+)[,\d]*\}|[*+?]*)/g;

const plainCharacters = [...'123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0'];

/** The letters and digits that a class stands for; none for a literal. */
function listCharacters(text: string): string[] {
  if (/^(\.|\\[dwS]|\\p\{(Digit|Alnum)\})$/.test(text)) return plainCharacters.slice(0, 9);
  if (text.startsWith('\\p')) return plainCharacters.slice(text.includes('Upper') ? 35 : 9);
  if (!/^\[[\w^-]+\]$/.test(text)) return [];
  const ranges = [...text.matchAll(/(\w)(?:-(\w))?/g)];
  const isListed = (character: string) =>
    ranges.some(([, first = '', last = first]) => first <= character && character <= last);
  return plainCharacters.filter((character) => isListed(character) !== text.startsWith('[^'));
}

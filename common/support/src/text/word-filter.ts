/** A word, or a phrase in quotes. With `-` before it, a text must lack it. */
interface FilterTerm {
  text: string;
  isExcluded: boolean;
}

/** A phrase may lack its closing quote, as it does while it is typed. Quotes within a word, as in JSON, are text. */
const termPattern = /(-(?=\S))?(?:"([^"]*)(?:"(?!\S)|$)|'([^']*)(?:'(?!\S)|$)|(\S+))/g;

export function parseFilter(filter: string): FilterTerm[] {
  return [...filter.toLowerCase().matchAll(termPattern)]
    .map(([, minus, double, single, word]) => ({ text: double ?? single ?? word ?? '', isExcluded: minus === '-' }))
    .filter(({ text }) => text !== '');
}

/** Returns the test whether a text has all terms of the filter, in any case, and none of the excluded ones. */
export function buildTextFilter(filter: string): (text: string) => boolean {
  const terms = parseFilter(filter);
  return (text) => {
    const lower = terms.length > 0 ? text.toLowerCase() : '';
    return terms.every((term) => lower.includes(term.text) !== term.isExcluded);
  };
}

/** Chooses the app whose logs a hint suggests: a failing one, or else the user's own, a sample, or a catalog entry. */
export function chooseSuggestedApp(ids: readonly string[], failingIds: readonly string[] = []): string | undefined {
  const rank = (id: string) => ['samples', 'catalog'].indexOf(id.split('/')[1] ?? '');
  return (failingIds.length > 0 ? failingIds : ids).toSorted((a, b) => rank(a) - rank(b))[0];
}

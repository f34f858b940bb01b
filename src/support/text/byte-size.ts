/** Formats a size as `12 kB`, `1.5 MB` or `4.3 GB`, in multiples of 1024 like the sizes in the configuration. */
export function formatByteSize(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let [value, unit] = [bytes, 0];
  while (value >= 1024 && unit < units.length - 1) [value, unit] = [value / 1024, unit + 1];
  return `${Number(value.toFixed(value < 10 ? 1 : 0))} ${units[unit]}`;
}

import { useEffect, useState } from 'preact/hooks';
import { messageOf, retryRequest } from '../data/requests.ts';

export interface Resource<T> {
  /** The last result. It stays while a newer one is loading, or if that fails. */
  value: T | undefined;
  error: string | undefined;
}

/** Data that a page needs besides the store; requested again when `keys` change. */
export function useResource<T>(load: (signal: AbortSignal) => Promise<T>, keys: readonly unknown[]): Resource<T> {
  const [resource, setResource] = useState<Resource<T>>({ value: undefined, error: undefined });
  useEffect(() => {
    const ended = new AbortController();
    const { signal } = ended;
    const report = (error: unknown) => {
      if (!signal.aborted) setResource((old) => ({ value: old.value, error: messageOf(error) }));
    };
    retryRequest(() => load(signal), signal, report).then((value) => {
      if (!signal.aborted) setResource({ value, error: undefined });
    }, report);
    return () => ended.abort();
  }, keys);
  return resource;
}

import type { ComponentType } from 'preact';
import { reloadIfOutdated } from '../data/other-build.ts';
import { retryUnanswered } from '../data/requests.ts';
import { Loading } from './loading.tsx';
import { useResource } from './use-resource.ts';

/**
 * Wraps a large component, such as the editor, so that its script is loaded when it is first shown. Don't use it for
 * whole pages: Chromium aborts all requests when Docker creates a network, and the page would stay empty.
 * @param name names the component in the placeholder and the error message
 */
export function onDemand<P extends object>(name: string, load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let Part: ComponentType<P> | undefined;
  const loadOrReloadPage = () =>
    load().catch((error: unknown) => {
      void reloadIfOutdated();
      throw error;
    });
  return function OnDemand(props: P) {
    const { error } = useResource(async (signal) => {
      Part ??= await retryUnanswered(loadOrReloadPage, signal);
      return true;
    }, []);
    if (Part) return <Part {...props} />;
    if (error === undefined) return <Loading what={name} />;
    return (
      <p class="empty" role="alert">
        The browser couldn’t load {name}. It tries again.
      </p>
    );
  };
}

import type { ComponentType } from 'preact';
import { reloadIfOutdated } from '../data/other-build.ts';
import { Loading } from './loading.tsx';
import { useResource } from './use-resource.ts';

/**
 * A large part of the page, such as the editor, whose script is requested when it is first shown. Not for pages:
 * Chromium aborts all requests when Docker creates a network, and they would stay empty.
 * @param name for the message in its place while it can't be loaded
 */
export function onDemand<P extends object>(name: string, load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let Part: ComponentType<P> | undefined;
  return function OnDemand(props: P) {
    const { error } = useResource(async () => {
      Part ??= await load().catch((error: unknown) => {
        void reloadIfOutdated();
        throw error;
      });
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

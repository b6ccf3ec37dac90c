/**
 * Lazily loads the view for the current route. The result is discarded if the user navigates away
 * before it has loaded.
 */
import { computed, type ReadonlySignal, signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { type Route, route } from './route.ts';
import type { View } from './view.ts';

/** The default view, for routes that name no view or an unknown one. */
const FIRST = 'cluster';

export type Loading =
  | { readonly type: 'loading' }
  | { readonly type: 'loaded'; readonly Component: ComponentType }
  | { readonly type: 'failed'; readonly error: unknown };

export function viewAt({ path }: Route, views: readonly View[]): View | undefined {
  const named = (wanted: string | undefined): View | undefined =>
    views.find(({ name }) => name === wanted);
  return named(path[0]) ?? named(FIRST) ?? views[0];
}

export interface CurrentView {
  readonly view: ReadonlySignal<View | undefined>;
  readonly loading: ReadonlySignal<Loading>;
  /** Starts loading the current view. Returns a cleanup function that discards the result. */
  readonly load: () => () => void;
}

export function currentView(views: readonly View[]): CurrentView {
  const view = computed(() => viewAt(route.value, views));
  const last = signal<{ readonly view: View | undefined; readonly loading: Loading }>();
  const loading = computed<Loading>(() =>
    last.value !== undefined && last.value.view === view.value
      ? last.value.loading
      : { type: 'loading' },
  );
  const load = (): (() => void) => {
    const wanted = view.value;
    let isWanted = true;
    const show = (next: Loading): void => {
      if (isWanted) last.value = { view: wanted, loading: next };
    };
    wanted?.load().then(
      (Component) => show({ type: 'loaded', Component }),
      (error: unknown) => show({ type: 'failed', error }),
    );
    return () => {
      isWanted = false;
    };
  };
  return { view, loading, load };
}

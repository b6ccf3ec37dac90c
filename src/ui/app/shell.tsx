/** The page layout shared by all views. */
import { useComputed, useSignalEffect } from '@preact/signals';
import { type ComponentChildren, Fragment, type JSX } from 'preact';
import { useEffect, useErrorBoundary, useMemo, useRef } from 'preact/hooks';
import { currentView, type Loading } from './current-view.ts';
import { DiscardDialog } from './discard-dialog.tsx';
import { Failure } from './failure.tsx';
import { language, texts } from './language.ts';
import { Navigation } from './navigation.tsx';
import { linkTo } from './route.ts';
import { Preferences } from './preferences.tsx';
import { session } from './session.ts';
import type { View } from './view.ts';

const TEXT = texts(
  { skip: 'Skip to the content', loading: 'Loading …' },
  { skip: '跳到正文', loading: '加载中……' },
);

interface ShellProps {
  readonly views: readonly View[];
  /** Content shown at the bottom of every view. */
  readonly footer?: ComponentChildren;
}

export function Shell({ footer, views }: ShellProps): JSX.Element {
  const { load, loading, view } = useMemo(() => currentView(views), [views]);
  useSignalEffect(load);
  const title = useComputed(() => view.value?.label[language.value]);
  useSignalEffect(() => {
    document.title = title.value === undefined ? 'Synod' : `${title.value} · Synod`;
  });
  const main = useRef<HTMLElement>(null);
  const skip = (event: Event): void => {
    // Handle the skip link by hand, because navigating to `#main` would change the hash route.
    event.preventDefault();
    main.current?.focus();
  };
  const isBusy = loading.value.type === 'loading';
  useFocusAfterNavigation(main, isBusy ? undefined : view.value);
  return (
    <>
      <a class="frame-skip" href="#main" onClick={skip}>
        {TEXT.value.skip}
      </a>
      <header class="frame">
        <a class="frame-name" href={linkTo([])}>
          <Mark /> Synod
        </a>
        <Navigation views={views} current={view.value}>
          <Preferences />
        </Navigation>
      </header>
      <main ref={main} id="main" tabIndex={-1} aria-busy={isBusy}>
        <Fragment key={session.value}>
          <Content key={view.value?.name} loading={loading.value} />
        </Fragment>
      </main>
      {footer === undefined ? null : <footer class="frame-end">{footer}</footer>}
      <DiscardDialog />
    </>
  );
}

function Content({ loading }: { readonly loading: Loading }): JSX.Element {
  const [error] = useErrorBoundary();
  if (error !== undefined) return <Failure what="draw" error={error} />;
  if (loading.type === 'failed') return <Failure what="load" error={loading.error} />;
  if (loading.type === 'loading') return <p class="frame-loading">{TEXT.value.loading}</p>;
  return <loading.Component />;
}

/** Moves the focus to the new view's heading after navigation, and in a new session. */
function useFocusAfterNavigation(
  main: { readonly current: HTMLElement | null },
  shown: View | undefined,
): void {
  const isFirst = useRef(true);
  useEffect(() => {
    if (shown === undefined) return;
    if (!isFirst.current) {
      const heading = main.current?.querySelector('h1');
      heading?.setAttribute('tabindex', '-1');
      (heading ?? main.current)?.focus({ preventScroll: true });
      scrollTo(0, 0);
    }
    isFirst.current = false;
  }, [main, shown, session.value]);
}

/** The logo: three replicas, two of which agree. */
function Mark(): JSX.Element {
  return (
    <svg class="frame-mark" viewBox="0 0 24 24" aria-hidden="true">
      <path d="M12 6 5.5 17.5" />
      <circle cx="12" cy="6" r="4" />
      <circle cx="5.5" cy="17.5" r="4" />
      <circle class="frame-other" cx="18.5" cy="17.5" r="3.2" />
    </svg>
  );
}

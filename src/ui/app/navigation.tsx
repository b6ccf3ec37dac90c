/** Navigation links to the views. On narrow screens they collapse behind a menu button. */
import { useSignal, useSignalEffect } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { language, texts } from './language.ts';
import { linkTo, route } from './route.ts';
import type { View } from './view.ts';

const TEXT = texts({ menu: 'Menu', views: 'Views' }, { menu: '菜单', views: '页面导航' });

interface NavigationProps {
  readonly views: readonly View[];
  readonly current: View | undefined;
  /** Extra content shown after the navigation links. */
  readonly children?: ComponentChildren;
}

export function Navigation({ children, current, views }: NavigationProps): JSX.Element {
  const isOpen = useSignal(false);
  const button = useRef<HTMLButtonElement>(null);
  useSignalEffect(() => {
    void route.value;
    isOpen.value = false;
  });
  const closeOnEscape = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || !isOpen.value) return;
    isOpen.value = false;
    button.current?.focus();
  };
  const { menu, views: label } = TEXT.value;
  return (
    <div class="frame-menu" onKeyDown={closeOnEscape}>
      <button
        ref={button}
        type="button"
        class="frame-open"
        aria-expanded={isOpen.value}
        aria-controls="frame-panel"
        onClick={() => {
          isOpen.value = !isOpen.value;
        }}
      >
        {menu}
      </button>
      <div id="frame-panel" class={isOpen.value ? 'frame-panel open' : 'frame-panel'}>
        <nav aria-label={label}>
          <ul>
            {views.map((view) => (
              <li key={view.name}>
                <a href={linkTo([view.name])} aria-current={view === current ? 'page' : undefined}>
                  {view.label[language.value]}
                </a>
              </li>
            ))}
          </ul>
        </nav>
        {children}
      </div>
    </div>
  );
}

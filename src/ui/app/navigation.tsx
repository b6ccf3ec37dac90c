/** Links to the views, in groups. On narrow screens they collapse behind a menu button. */
import { useSignal, useSignalEffect } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { language, texts } from './language.ts';
import { linkTo, route } from './route.ts';
import { GROUPS, type View } from './view.ts';

const TEXT = texts(
  {
    menu: 'Menu',
    views: 'Views',
    data: 'Data',
    cluster: 'Cluster',
    access: 'Access',
    learning: 'Learning',
  },
  {
    menu: '菜单',
    views: '页面导航',
    data: '数据',
    cluster: '集群',
    access: '访问控制',
    learning: '学习',
  },
);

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
  const text = TEXT.value;
  const groups = GROUPS.filter((group) => views.some((view) => view.group === group));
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
        {text.menu}
      </button>
      <div id="frame-panel" class={isOpen.value ? 'frame-panel open' : 'frame-panel'}>
        <nav aria-label={text.views}>
          {groups.map((group) => (
            <div key={group} class="frame-group">
              <span id={`frame-${group}`} hidden={groups.length === 1}>
                {text[group]}
              </span>
              <ul aria-labelledby={`frame-${group}`}>
                {views
                  .filter((view) => view.group === group)
                  .map((view) => (
                    <li key={view.name}>
                      <a
                        href={linkTo([view.name])}
                        aria-current={view === current ? 'page' : undefined}
                      >
                        {view.label[language.value]}
                      </a>
                    </li>
                  ))}
              </ul>
            </div>
          ))}
        </nav>
        {children}
      </div>
    </div>
  );
}

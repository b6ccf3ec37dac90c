/** The light or dark theme: that of the system, unless the user has selected one. */
import { find } from './dom.ts';
import type { Theme } from './palette.ts';

const STORE = 'report-theme';

/** Calls `onTheme` at once and at each change. */
export function followTheme(onTheme: (theme: Theme) => void): void {
  const choice = find('theme', HTMLSelectElement);
  const system = window.matchMedia('(prefers-color-scheme: dark)');
  choice.value = remembered();
  const tell = (): void => {
    const chosen = choice.value;
    if (chosen === '') delete document.documentElement.dataset['theme'];
    else document.documentElement.dataset['theme'] = chosen;
    const isDark = chosen === 'dark' || (chosen === '' && system.matches);
    onTheme(isDark ? 'dark' : 'light');
  };
  choice.addEventListener('change', () => {
    remember(choice.value);
    tell();
  });
  system.addEventListener('change', tell);
  tell();
}

/** Some browsers have no storage for local files. The choice is not remembered then. */
function remembered(): string {
  try {
    return localStorage.getItem(STORE) ?? '';
  } catch {
    return '';
  }
}

function remember(theme: string): void {
  try {
    localStorage.setItem(STORE, theme);
  } catch {
    // No storage; see above.
  }
}

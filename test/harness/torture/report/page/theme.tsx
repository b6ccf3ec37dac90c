/** The light or dark theme: that of the system, unless the reader has chosen one. */
import { computed, effect, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { PALETTE, type Shades } from './palette.ts';

const STORAGE_KEY = 'report-theme';

const system = matchMedia('(prefers-color-scheme: dark)');
const isSystemDark = signal(system.matches);
const chosen = signal(withStorage((storage) => storage.getItem(STORAGE_KEY)) ?? '');
const isDark = computed(() => (chosen.value === '' ? isSystemDark.value : chosen.value === 'dark'));

/** Whatever calls this is drawn again when the theme changes. */
export function colour([light, dark]: Shades): string {
  return isDark.value ? dark : light;
}

/** Gives the style sheet its colours, such as `--text`. */
export function followTheme(): void {
  system.addEventListener('change', () => (isSystemDark.value = system.matches));
  effect(() => {
    const { style } = document.documentElement;
    style.colorScheme = colour(['light', 'dark']);
    for (const [name, shades] of Object.entries(PALETTE)) {
      style.setProperty(`--${name}`, colour(shades));
    }
  });
}

export function ThemeChoice(): JSX.Element {
  return (
    <label class="theme">
      Theme{' '}
      <select id="theme" value={chosen} onChange={(event) => choose(event.currentTarget.value)}>
        <option value="">system</option>
        <option value="light">light</option>
        <option value="dark">dark</option>
      </select>
    </label>
  );
}

function choose(theme: string): void {
  chosen.value = theme;
  withStorage((storage) => storage.setItem(STORAGE_KEY, theme));
}

/** Some browsers have no storage for local files. The choice is not remembered then. */
function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage);
  } catch {
    return undefined;
  }
}

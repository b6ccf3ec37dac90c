/** The colour theme: light, dark, or the system's preference. */
import { signal } from '@preact/signals';
import { remember } from './memory.ts';
import { showTheme, type Theme, wantedTheme } from './reader.ts';

export const theme = signal<Theme>(wantedTheme());

export function wear(wanted: Theme): void {
  remember('theme', wanted);
  showTheme(wanted);
  theme.value = wanted;
}

/**
 * The user's language and theme, which default to the system's. This module has minimal
 * dependencies, because it runs before the first paint (`first-paint.ts`).
 */
import { recall } from './memory.ts';

export type Language = 'en' | 'zh-CN';

export const THEMES = ['system', 'light', 'dark'] as const;
export type Theme = (typeof THEMES)[number];

export function wantedLanguage(): Language {
  const wanted = recall('language') ?? navigator.language;
  return wanted.startsWith('zh') ? 'zh-CN' : 'en';
}

export function wantedTheme(): Theme {
  return THEMES.find((one) => one === recall('theme')) ?? 'system';
}

/** Sets the document's language, which selects screen reader voices and browser fonts. */
export function showLanguage(language: Language): void {
  document.documentElement.lang = language;
}

/** Applies a theme. `base.css` defines the light and dark colours. */
export function showTheme(theme: Theme): void {
  if (theme === 'system') delete document.documentElement.dataset['theme'];
  else document.documentElement.dataset['theme'] = theme;
}

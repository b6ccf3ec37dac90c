/**
 * How this reader wants the web UI: its language and its theme. Without a choice, as the system has
 * them. This needs no other module, because it runs before the browser paints (`first-paint.ts`).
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

/** Screen readers choose their voice by it, and browsers their fonts. */
export function showLanguage(language: Language): void {
  document.documentElement.lang = language;
}

/** `base.css` has the colours of both themes. */
export function showTheme(theme: Theme): void {
  if (theme === 'system') delete document.documentElement.dataset['theme'];
  else document.documentElement.dataset['theme'] = theme;
}

/** Applies the language and theme before the first paint, to avoid a flash of the wrong theme. */
import { showLanguage, showTheme, wantedLanguage, wantedTheme } from './app/reader.ts';

showLanguage(wantedLanguage());
showTheme(wantedTheme());

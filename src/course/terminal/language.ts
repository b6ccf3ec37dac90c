/** Selects the output language of `synod learn` and the labs. */
import type { Language } from '../engine/words.ts';

/** Returns the language given by `--lang`, falling back to the terminal's locale. */
export function languageOf(option: string | undefined): Language {
  const { LANG, LC_ALL, LC_MESSAGES } = process.env;
  const wanted = option ?? (LC_ALL || LC_MESSAGES || LANG || 'en');
  return wanted.startsWith('zh') ? 'zh-CN' : 'en';
}

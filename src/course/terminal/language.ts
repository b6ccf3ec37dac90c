/** The language in which `synod learn` and the labs explain things. */
import type { Language } from '../engine/words.ts';

/** The language of `--lang`, or else that of the terminal's locale. */
export function languageOf(option: string | undefined): Language {
  const { LANG, LC_ALL, LC_MESSAGES } = process.env;
  const wanted = option ?? (LC_ALL || LC_MESSAGES || LANG || 'en');
  return wanted.startsWith('zh') ? 'zh-CN' : 'en';
}

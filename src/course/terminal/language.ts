/** The language in which `synod learn` and the labs explain things. */
import type { Language } from '../engine/words.ts';
import { oneOf } from '../../dev/command-line.ts';

/** The language of `--lang`, or else that of the terminal's locale. */
export function languageOf(option: string | undefined): Language {
  const { LANG, LC_ALL, LC_MESSAGES } = process.env;
  const locale = LC_ALL || LC_MESSAGES || LANG || 'en';
  const wanted = option === undefined ? locale : oneOf('--lang', option, ['en', 'zh', 'zh-CN']);
  return wanted.startsWith('zh') ? 'zh-CN' : 'en';
}

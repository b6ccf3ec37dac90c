/** The language and theme pickers. */
import type { JSX, TargetedEvent } from 'preact';
import { type Language, language, speak, texts } from './language.ts';
import { type Theme, THEMES } from './reader.ts';
import { theme, wear } from './theme.ts';

const TEXT = texts(
  { theme: 'Theme', system: 'System theme', light: 'Light theme', dark: 'Dark theme' },
  { theme: '主题', system: '跟随系统', light: '浅色主题', dark: '深色主题' },
);

/** The language toggle's label and target, keyed by the current language. */
const OTHER: Readonly<Record<Language, { readonly label: string; readonly language: Language }>> = {
  en: { label: '中文', language: 'zh-CN' },
  'zh-CN': { label: 'English', language: 'en' },
};

export function Preferences(): JSX.Element {
  const names: Readonly<Record<Theme, string>> = TEXT.value;
  const other = OTHER[language.value];
  return (
    <div class="frame-preferences">
      <select aria-label={TEXT.value.theme} value={theme.value} onChange={choose}>
        {THEMES.map((one) => (
          <option key={one} value={one}>
            {names[one]}
          </option>
        ))}
      </select>
      <button
        type="button"
        class="quiet"
        lang={other.language}
        onClick={() => speak(other.language)}
      >
        {other.label}
      </button>
    </div>
  );
}

function choose({ currentTarget }: TargetedEvent<HTMLSelectElement>): void {
  wear(THEMES.find((one) => one === currentTarget.value) ?? 'system');
}

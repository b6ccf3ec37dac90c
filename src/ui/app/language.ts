/**
 * Localization in English and Simplified Chinese. Each component declares its own strings:
 *
 *     const TEXT = texts({ title: 'Keys' }, { title: '键' });
 *     <h1>{TEXT.value.title}</h1>
 *
 * The compiler checks that both languages have the same keys.
 */
import { computed, type ReadonlySignal, signal } from '@preact/signals';
import { remember } from './memory.ts';
import { type Language, showLanguage, wantedLanguage } from './reader.ts';

export type { Language };

export const language = signal<Language>(wantedLanguage());

export function speak(wanted: Language): void {
  remember('language', wanted);
  showLanguage(wanted);
  language.value = wanted;
}

/** Returns a signal with a component's strings in the current language. */
export function texts<Texts extends object>(
  english: Texts,
  chinese: NoInfer<Texts>,
): ReadonlySignal<Texts> {
  return computed(() => (language.value === 'en' ? english : chinese));
}

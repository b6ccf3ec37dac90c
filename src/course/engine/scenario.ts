/** A scenario of the course: a setting and acts, read from a script. */
import { type Act, openingOf, type Setting } from './play.ts';
import { actsOf, linesOf, settingOf } from './script.ts';
import type { Language } from './words.ts';

type Bilingual = Readonly<Record<Language, string>>;

interface Note {
  readonly before: number;
  readonly text: Bilingual;
}

/** A scenario as it is written. `script.ts` explains the script. */
export interface Story {
  /** Stays the same for ever, because links contain it. */
  readonly name: string;
  readonly title: Bilingual;
  readonly sentence: Bilingual;
  readonly script: string;
}

export interface Scenario extends Omit<Story, 'script'> {
  readonly setting: Setting;
  readonly acts: readonly Act[];
  /** What to tell the reader before the act with the index `before`. */
  readonly notes: readonly Note[];
}

export function readStory({ script, ...story }: Story): Scenario {
  const lines = linesOf(script);
  let setting = settingOf(lines);
  const opened = openingOf(setting, 'en');
  const acts: Act[] = [];
  const notes: Note[] = [];
  /** Ticks in which nothing happened. They are no steps of their own. */
  let silentTicks = 0;
  for (const [index, line] of lines.entries()) {
    const text = textAt(lines, index);
    if (text !== undefined) notes.push({ before: acts.length, text });
    for (const act of actsOf(line, opened)) {
      const before = opened.moments.length;
      if (!opened.apply(act, acts.length))
        throw new Error(`${story.name}: "${line}" is impossible`);
      if (act.type === 'wait') silentTicks += 1;
      if (act.type === 'wait' && opened.moments.length === before) continue;
      const arranged = acts.length === 0 ? arrangedBy(act, setting) : undefined;
      if (arranged !== undefined) {
        setting = arranged;
        continue;
      }
      if (silentTicks > 0) acts.push({ type: 'wait', ticks: silentTicks });
      silentTicks = 0;
      if (act.type !== 'wait') acts.push(act);
    }
  }
  return { ...story, setting, acts, notes };
}

/** A paragraph in both languages: `say`, and `zh` right below. */
function textAt(lines: readonly string[], index: number): Bilingual | undefined {
  const english = /^say (.*)/.exec(lines[index] ?? '')?.[1];
  const chinese = /^zh (.*)/.exec(lines[index + 1] ?? '')?.[1];
  if (english === undefined || chinese === undefined) return undefined;
  return { en: english, 'zh-CN': chinese };
}

/** What is arranged before the first act belongs to the setting. */
function arrangedBy(act: Act, setting: Setting): Setting | undefined {
  if (act.type === 'backOff') return { ...setting, backOff: act.backOff };
  if (act.type !== 'hide') return undefined;
  return { ...setting, hidden: [...(setting.hidden ?? []), act.messages] };
}

/** Parses a course scenario's script into an initial configuration and a list of actions. */
import type { Action, Setting } from './run.ts';
import { networkAtStart } from './scene.ts';
import { actionsOf, linesOf, settingOf } from './script.ts';
import type { Language } from './words.ts';

type Bilingual = Readonly<Record<Language, string>>;

interface Note {
  readonly before: number;
  readonly text: Bilingual;
}

/** The source form of a scenario. `script.ts` documents the script syntax. */
export interface Story {
  /** The scenario's id. It must never change, because links contain it. */
  readonly name: string;
  readonly title: Bilingual;
  readonly sentence: Bilingual;
  /** A task for the reader. It stays beside the player, wherever the reader takes the story. */
  readonly exercise?: Bilingual;
  readonly script: string;
}

export interface Scenario extends Omit<Story, 'script'> {
  readonly setting: Setting;
  readonly actions: readonly Action[];
  /** The scenario's narration. Each note is shown ahead of the action at index `before`. */
  readonly notes: readonly Note[];
}

export function readStory({ script, ...story }: Story): Scenario {
  const lines = linesOf(script);
  let setting = settingOf(lines);
  const opened = networkAtStart(setting, 'en');
  const actions: Action[] = [];
  const notes: Note[] = [];
  /** Counts ticks without events, which are merged into a single `wait` step. */
  let silentTicks = 0;
  for (const [index, line] of lines.entries()) {
    if (line === 'start') setting = { ...setting, startsAt: actions.length };
    const text = textAt(lines, index);
    if (text !== undefined) notes.push({ before: actions.length, text });
    for (const action of actionsOf(line, opened)) {
      const before = opened.moments.length;
      if (!opened.apply(action, actions.length))
        throw new Error(`${story.name}: "${line}" is impossible`);
      if (action.type === 'wait') silentTicks += 1;
      if (action.type === 'wait' && opened.moments.length === before) continue;
      const arranged = actions.length === 0 ? arrangedBy(action, setting) : undefined;
      if (arranged !== undefined) {
        setting = arranged;
        continue;
      }
      if (silentTicks > 0) actions.push({ type: 'wait', ticks: silentTicks });
      silentTicks = 0;
      if (action.type !== 'wait') actions.push(action);
    }
  }
  return { ...story, setting, actions, notes };
}

/** Reads a bilingual note: an English `say` line followed by a Chinese `zh` line. */
function textAt(lines: readonly string[], index: number): Bilingual | undefined {
  const english = /^say (.*)/.exec(lines[index] ?? '')?.[1];
  const chinese = /^zh (.*)/.exec(lines[index + 1] ?? '')?.[1];
  if (english === undefined || chinese === undefined) return undefined;
  return { en: english, 'zh-CN': chinese };
}

/** Merges a script's leading `backOff` or `hide` action into the run's initial configuration. */
function arrangedBy(action: Action, setting: Setting): Setting | undefined {
  if (action.type === 'backOff') return { ...setting, backOff: action.backOff };
  if (action.type !== 'hide') return undefined;
  return { ...setting, hidden: [...(setting.hidden ?? []), action.messages] };
}

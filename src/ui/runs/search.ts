/** Matches the steps of a recorded run against a search, by the words that the viewer shows. */
import { type Step, timeText } from './recording.ts';
import type { StepWords } from './step-words.ts';

const HAN = /\p{Script=Han}/u;
/** The steps after which the viewer says that a replica is up, down or silent. */
const LIFE_TOPICS = new Set(['boot', 'crash', 'closed', 'silent']);

export function matcherOf(search: string, words: StepWords): (step: Step) => boolean {
  const pattern = patternOf(search);
  // Times are full of digits, so a search for a slot or a ballot must not look at them.
  const isTime = /\.\d{4}/.test(search);
  const has = (text: string | undefined): boolean => text !== undefined && pattern.test(text);
  return (step) => {
    const { atMs, detail, from, kind, note, on, state, text, topic } = step;
    if (has(from === undefined ? `${on} ${text}` : `${from} → ${on} ${text}`) || has(detail))
      return true;
    if (from === undefined && has(`${on} ${words.recorded(text)}`)) return true;
    if (detail !== undefined && has(words.recorded(detail))) return true;
    if (kind === 'chosen' && (has(words.chosen(text)) || has(words.quorum))) return true;
    if (note !== undefined && has(words.notes[note])) return true;
    if (LIFE_TOPICS.has(topic) && has(words.lives[state.replicas[on]?.life ?? 'up'])) return true;
    return has(words.sentence(step)) || (isTime && has(timeText(atMs)));
  };
}

/**
 * Matches whole numbers only, so that `slot 5` does not find slot 50. Spaces beside a Chinese
 * character are optional, and full-width digits and letters count as plain ones.
 */
function patternOf(search: string): RegExp {
  const plain = search.trim().replaceAll(/[０-９Ａ-Ｚａ-ｚ]/g, (wide) => wide.normalize('NFKC'));
  const parts = plain.match(/\p{Script=Han}+|[^\s\p{Script=Han}]+/gu) ?? [];
  const literal = parts.map((part, index) => {
    const before = parts[index - 1];
    const space = HAN.test(`${before}${part}`) ? String.raw`\s*` : String.raw`\s+`;
    const escaped = part.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
    return before === undefined ? escaped : space + escaped;
  });
  const start = /^\d/.test(plain) ? String.raw`(?<!\d)` : '';
  const end = /\d$/.test(plain) ? String.raw`(?!\d)` : '';
  return new RegExp(start + literal.join('') + end, 'i');
}

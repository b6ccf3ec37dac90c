/** Shows an outside observer's view of a run: which value is chosen, and who has learned it. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Scene } from '../../course/engine/run.ts';
import { rivalsIn } from '../../course/livelock.ts';
import { isLog } from './scene-drawing.ts';

const TEXT = texts(
  {
    nothing: 'Nothing is chosen yet.',
    unknown: (value: string) => `'${value}' is chosen. Nobody knows it yet.`,
    known: (value: string, who: readonly string[]) =>
      `'${value}' is chosen. Learned by ${who.join(', ')}.`,
    slots: (slots: readonly number[]) => `Chosen slots: ${slots.join(', ')}.`,
    two: (first: string, second: string) => `Two values are chosen: '${first}' and '${second}'.`,
    inSlot: (slot: number) => ` Both are in slot ${slot}.`,
    livelock: (who: readonly string[]) =>
      `Livelock: ${new Intl.ListFormat('en-GB').format(who)} keep overtaking each other, so no ballot finishes phase 2.`,
    response: (text: string) => ` ${text}.`,
  },
  {
    nothing: '还没有值被选定。',
    unknown: (value) => `'${value}' 已被选定，但还没有谁知道。`,
    known: (value, who) => `'${value}' 已被选定，${who.join('、')} 已获知。`,
    slots: (slots) => `已被选定的槽位：${slots.join('、')}。`,
    two: (first, second) => `两个值都被选定了：'${first}' 和 '${second}'。`,
    inSlot: (slot) => `它们都在槽位 ${slot}。`,
    livelock: (who) => `活锁：${who.join('、')} 不断互相超越，谁都走不完第二阶段。`,
    response: (text) => `${text}。`,
  },
);

export function Verdict({ scene }: { readonly scene: Scene }): JSX.Element {
  const { kind, text } = verdictOf(scene);
  return (
    <p class={`course-verdict course-${kind}`} role="status">
      {text}
    </p>
  );
}

export function verdictOf(scene: Scene): {
  readonly kind: 'open' | 'chosen' | 'alarm';
  readonly text: string;
} {
  const { log, moments } = scene;
  const words = TEXT.value;
  const choices = moments.filter(({ chosen }) => chosen !== undefined);
  const value = choices[0]?.chosen ?? log.find(({ chosen }) => chosen !== undefined)?.chosen;
  const second = choices.find(({ isSecondValue }) => isSecondValue === true);
  if (second?.chosen !== undefined && second.firstValue !== undefined) {
    const where = second.slot === undefined ? '' : words.inSlot(second.slot);
    return { kind: 'alarm', text: words.two(second.firstValue, second.chosen) + where };
  }
  const stale = moments.findLast(({ response }) => response?.isStale === true);
  const rivals = stale === undefined ? rivalsIn(scene) : [];
  if (rivals.length > 0) return { kind: 'alarm', text: words.livelock(rivals) };
  if (value === undefined) return { kind: 'open', text: words.nothing };
  if (isLog(scene)) {
    const slots = log.filter(({ chosen }) => chosen !== undefined).map(({ slot }) => slot);
    const { response } = stale ?? moments.at(-1) ?? {};
    const told = response === undefined ? '' : words.response(response.text);
    return { kind: stale === undefined ? 'chosen' : 'alarm', text: words.slots(slots) + told };
  }
  const who = new Set(moments.flatMap(({ learned, to }) => (learned === value ? (to ?? []) : [])));
  return {
    kind: 'chosen',
    text: who.size === 0 ? words.unknown(value) : words.known(value, [...who]),
  };
}

/** Renders a run as a text sequence diagram, with one lane per process and one line per event. */
import { LaneRows } from './lane-rows.ts';
import { CLIENT, type Moment, type Setting } from '../engine/run.ts';
import type { Opened } from '../engine/script.ts';
import type { Language } from '../engine/words.ts';

const MARGIN = 8;
const MESSAGE = 34;
const WIDTH = 100;

const SEPARATORS: Readonly<Record<Language, string>> = { en: '; ', 'zh-CN': '；' };

export class Transcript {
  /** While true, events and lane headings are left out of the output. Events are still counted. */
  isQuiet = false;
  readonly #rows: LaneRows;
  readonly #language: Language;
  readonly #lines: string[] = [];
  #events = 0;

  constructor({ actors, hasClients }: Setting, language: Language) {
    this.#rows = new LaneRows(hasClients === true ? [...actors, CLIENT] : actors);
    this.#language = language;
  }

  /** Draws the events added since the last call. */
  take(moments: readonly Moment[]): void {
    for (const moment of moments.slice(this.#events)) this.#draw(moment);
  }

  /** Adds a paragraph of narration between events. */
  say(text: string): void {
    this.draw(wrap(text));
  }

  /** Adds unnumbered lines, with a blank line before and after. */
  draw(lines: readonly string[]): void {
    const last = this.#lines.at(-1);
    if (last !== undefined && last !== '') this.#lines.push('');
    this.#lines.push(...lines, '');
  }

  heading(): void {
    if (this.isQuiet) return;
    this.#lines.push(`${' '.repeat(MARGIN)}${this.#rows.heading()}`.trimEnd());
  }

  /** Draws the proposed values on the left of a box, and the learned ones on the right. */
  drawBox({ learned, proposed }: ReturnType<Opened['values']>): void {
    const rows = Math.max(proposed.length, 3);
    const exits = learned.map(([learner, value]) => `--${learner}--> '${value}'`).join('  ');
    const lines: string[] = [];
    for (let row = 0; row < rows; row += 1) {
      const [name, value] = proposed[row] ?? ['', ''];
      const left = value === '' ? '' : `'${value}'`.padEnd(8) + `--${name}-->`;
      const isExit = row === Math.floor((rows - 1) / 2);
      const side = row === 0 || row === rows - 1 ? '+-------+' : '|       |';
      lines.push(`    ${left.padEnd(14)}${isExit ? `| Paxos |${exits}` : side}`);
    }
    this.draw(lines);
  }

  text(): string {
    return `${this.#lines.join('\n').trimEnd()}\n`;
  }

  #draw({ facts, from, kind, text, to, ...chosen }: Moment): void {
    this.#events += 1;
    if (this.isQuiet) return;
    if (from !== undefined) this.#rows.setBlank(from, text === `${from}: crash`);
    const number = String(this.#events).padStart(MARGIN - 4);
    const what = kind === 'lost' ? `${text} lost` : text;
    const told = `${facts.join(SEPARATORS[this.#language])}${choice(chosen, this.#language)}`;
    const words = told === '' ? what : `${what.padEnd(MESSAGE)} ${told}`;
    this.#lines.push(`${number}    ${this.#lanes(kind, from, to)} ${words}`.trimEnd());
  }

  #lanes(kind: Moment['kind'], from: string | undefined, to: string | undefined): string {
    if (from === undefined) return this.#rows.rule('=');
    if (to === undefined) return this.#rows.action(from);
    return this.#rows.arrow(from, to, kind === 'lost' ? 'lost' : 'arrives');
  }
}

/** Marks the moment at which a value is chosen. */
function choice(
  { chosen, isSecondValue, slot }: Pick<Moment, 'chosen' | 'isSecondValue' | 'slot'>,
  language: Language,
): string {
  if (chosen === undefined) return '';
  const value = slot === undefined || isSecondValue === true ? ` '${chosen}'` : '';
  if (language === 'en') {
    return ` -- CHOSEN${value}${isSecondValue === true ? ' AS WELL: the rule is broken' : ''}`;
  }
  return isSecondValue === true ? ` —— 又选定了${value}：规则被破坏` : ` —— 选定${value}`;
}

/** Breaks lines at spaces, and between Chinese characters, which are two columns wide. */
export function wrap(text: string): string[] {
  const lines = [''];
  for (const piece of text.match(
    /[\u3000-\u9fff\uff00-\uffef]|[^\s\u3000-\u9fff\uff00-\uffef]+\s*|\s+/gu,
  ) ?? []) {
    const line = `${lines.at(-1)}${piece}`;
    const isPunctuation = /^[，。；：、！？）”]/u.test(piece);
    if (columns(line.trimEnd()) <= WIDTH || isPunctuation) lines.splice(-1, 1, line);
    else lines.push(piece);
  }
  return lines.map((line) => line.trimEnd());
}

function columns(text: string): number {
  return text.replaceAll(/[\u3000-\u9fff\uff00-\uffef]/gu, '..').length;
}

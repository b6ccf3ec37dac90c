/** Draws a window of steps around the current one, so the cost does not grow with the run. */
import type { DrawnEvent } from '../diagram/drawing.ts';
import { countUpTo } from './filter.ts';
import { type Recording, type Step, timeText } from './recording.ts';
import type { StepWords } from './step-words.ts';

/** The window of drawn steps moves by this many rows at a time, and is three times as long. */
const PAGE_ROWS = 30;
const LINES = { up: 'up', down: 'down', silent: 'paused' } as const;

export interface Excerpt {
  readonly events: readonly DrawnEvent[];
  /** For each row, the index of its step. */
  readonly indexes: readonly number[];
}

/** Includes the current step even if the filter hides it, as it may after a jump. */
export function stepsAround(shown: readonly number[], current: number): readonly number[] {
  const page = Math.floor(countUpTo(shown, current) / PAGE_ROWS);
  const around = shown.slice(Math.max(0, page - 1) * PAGE_ROWS, (page + 2) * PAGE_ROWS);
  return [...new Set([...around, current])].toSorted((a, b) => a - b);
}

export function excerptOf(
  { steps }: Recording,
  wanted: readonly number[],
  words: StepWords,
): Excerpt {
  const events: DrawnEvent[] = [];
  const indexes: number[] = [];
  const drawnLives = new Map<string, string>();
  for (const index of wanted) {
    const step = steps[index];
    if (step === undefined) continue;
    // A replica may have stopped or started in a step that is not drawn. An extra row says so.
    for (const [on, { life = 'up' }] of Object.entries(steps[index - 1]?.state.replicas ?? {})) {
      if (life === (drawnLives.get(on) ?? 'up')) continue;
      drawnLives.set(on, life);
      events.push({ on, text: `(${on}: ${words.lives[life]})`, becomes: LINES[life] });
      indexes.push(index);
    }
    const life = step.state.replicas[step.on]?.life ?? 'up';
    drawnLives.set(step.on, life);
    const sentAt = countUpTo(indexes, step.sent?.after ?? -1) - 1;
    events.push({ ...drawn(step, words), becomes: LINES[life], ...(sentAt >= 0 && { sentAt }) });
    indexes.push(index);
  }
  return { events, indexes };
}

function drawn(step: Step, words: StepWords): DrawnEvent {
  const { atMs, end, from, kind, note, on, phase, text } = step;
  const sentence = words.sentence(step);
  // An arrow is labelled with its message, and the explanation goes beside the diagram.
  const label = from === undefined ? sentence : text;
  return {
    on,
    text: kind === 'fault' ? `▲ ${label}` : label,
    time: timeText(atMs),
    facts: from !== undefined || kind === 'chosen' ? [sentence] : [],
    ...(from !== undefined && { from }),
    ...(end !== undefined && { end }),
    ...(phase !== undefined && { phase }),
    // The arrow of a lost message ends half-way, so it does not show the receiver.
    ...(note !== undefined && { reason: words.notes[note] + (end === 'lost' ? ` (→ ${on})` : '') }),
    ...(kind === 'chosen' && {
      text: words.quorum,
      mark: { kind: 'chosen', text: words.chosen(text) },
    }),
    ...(kind === 'violation' && { mark: { kind: 'alarm', text: words.violation(text) } }),
  };
}

/** Draws a window of steps around the current one, so the cost does not grow with the run. */
import type { DrawnEvent } from '../diagram/drawing.ts';
import { countUpTo } from './filter.ts';
import { type Recording, type Step, timeText } from './recording.ts';
import type { StepWords } from './step-words.ts';

/** Rows per page of the diagram. Only the previous, current and next pages are drawn. */
const PAGE_ROWS = 30;
const LINES = { up: 'up', down: 'down', silent: 'paused' } as const;

export interface Excerpt {
  readonly events: readonly DrawnEvent[];
  /** For each row, the index of its step. */
  readonly indexes: readonly number[];
}

/**
 * Returns the indexes of the steps to draw. The current step is always included, even if a jump
 * landed on one that the filter hides.
 */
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
    // Add an extra row for each replica that stopped or started during a step that is not drawn.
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
  const { atMs, end, from, kind, note, on, phase, text, topic } = step;
  const sentence = words.sentence(step);
  // An arrow is labelled with its message, and the explanation goes beside the diagram.
  const label = from === undefined ? sentence : text;
  return {
    on,
    text: (kind === 'fault' ? '▲ ' : '') + (topic === 'elected' ? '★ ' : '') + label,
    time: timeText(atMs),
    facts: from !== undefined || kind === 'chosen' ? [sentence] : [],
    ...(from !== undefined && { from }),
    ...(end !== undefined && { end }),
    ...(phase !== undefined && { phase }),
    // Name a lost message's receiver in the label, because its arrow stops halfway.
    ...(note !== undefined && { reason: words.notes[note] + (end === 'lost' ? ` (→ ${on})` : '') }),
    ...(kind === 'chosen' && {
      text: words.quorum,
      mark: { kind: 'chosen', text: words.chosen(text) },
    }),
    ...(kind === 'violation' && { mark: { kind: 'alarm', text: words.violation(text) } }),
  };
}

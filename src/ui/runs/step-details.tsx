/** Shows the current step's details from the trace, and the active or most recent faults. */
import type { JSX } from 'preact';
import { language, texts } from '../app/language.ts';
import type { CursorProps } from './cursor.ts';
import { countUpTo } from './filter.ts';
import { type Step, timeText } from './recording.ts';
import { STEP_WORDS } from './step-words.ts';

const TEXT = texts(
  {
    current: 'Current step',
    step: (number: number, time: string) => `Step ${number}, at ${time}`,
    sent: (time: string) => `Go to when it was sent, ${time}`,
    faults: { simulator: 'Latest faults', torture: 'Active faults' },
  },
  {
    current: '当前步骤',
    step: (number: number, time: string) => `第 ${number} 步，${time}`,
    sent: (time: string) => `跳到消息发出时（${time}）`,
    faults: { simulator: '最近的故障', torture: '尚未结束的故障' },
  },
);

const LATEST_FAULTS = 3;

export function StepDetails({ cursor }: CursorProps): JSX.Element {
  const { atMs, detail, from, note, on, sent } = cursor.step;
  const words = TEXT.value;
  const shownDetail = STEP_WORDS[language.value].recorded(detail ?? '');
  return (
    <>
      <section class="card runs-step" tabIndex={0} aria-label={words.current}>
        <h3>{words.step(cursor.index.value + 1, timeText(atMs))}</h3>
        <p class="mono">
          <strong>{from === undefined ? on : `${from} → ${on}`}</strong> {titleOf(cursor.step)}
        </p>
        {note !== undefined && (
          <p>
            <span class="badge warn">{STEP_WORDS[language.value].notes[note]}</span>
          </p>
        )}
        {detail && (
          <p class="mono runs-detail" lang={shownDetail === detail ? 'en' : undefined}>
            {shownDetail}
          </p>
        )}
        {sent !== undefined && (
          <button
            type="button"
            class="small"
            onClick={({ currentTarget }) => {
              // Move the focus to the parent before jumping, because this button may disappear.
              currentTarget.parentElement?.focus();
              cursor.goTo(sent.after);
            }}
          >
            {words.sent(timeText(sent.atMs))}
          </button>
        )}
      </section>
      <Faults cursor={cursor} />
    </>
  );
}

function titleOf({ kind, text }: Step): string {
  const words = STEP_WORDS[language.value];
  return kind === 'chosen' || kind === 'violation' ? words[kind](text) : words.recorded(text);
}

/** The simulator does not record when a fault ends, so its latest faults are listed instead. */
function Faults({ cursor }: CursorProps): JSX.Element | null {
  const { faults, source, steps } = cursor.recording;
  const count = countUpTo(faults, cursor.index.value);
  const latest = faults
    .slice(Math.max(0, count - LATEST_FAULTS), count)
    .flatMap((index) => steps[index] ?? []);
  const lines =
    source === 'torture'
      ? [...cursor.step.state.faults.values()]
      : latest.map(
          (step) => `${timeText(step.atMs)}: ${STEP_WORDS[language.value].sentence(step)}`,
        );
  if (lines.length === 0) return null;
  return (
    <section class="runs-faults fine">
      <h3>{TEXT.value.faults[source]}</h3>
      <ul lang={source === 'torture' ? 'en' : undefined}>
        {lines.map((line, index) => (
          <li key={index}>{line}</li>
        ))}
      </ul>
    </section>
  );
}

/** The viewer for a recorded run: its result, controls, sequence diagram and current state. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { language, texts } from '../app/language.ts';
import { Lanes } from '../diagram/lanes.tsx';
import { Controls, stepByKey } from './controls.tsx';
import type { CursorProps } from './cursor.ts';
import { excerptOf, stepsAround } from './excerpt.ts';
import { FilterForm } from './filter-form.tsx';
import type { OpenRun } from './open-run.ts';
import { CLIENTS } from './recording.ts';
import { ReplicaTable } from './replica-table.tsx';
import { StepDetails } from './step-details.tsx';
import { STEP_WORDS } from './step-words.ts';

const TEXT = texts(
  {
    simulator: 'Simulator',
    torture: 'Torture',
    summary: (source: string, seed: number, faults: number) =>
      `${source}, seed ${seed}, ${faults} ${faults === 1 ? 'fault' : 'faults'}`,
    sample: 'Sample: the leader crashes, and another takes over',
    passed: 'No violation',
    steps: 'The steps around the current one',
    legend:
      'C stands for all clients, and R for a replica. ▲ marks a fault, and ★ an election. The left and right arrow keys step.',
  },
  {
    simulator: '模拟器',
    torture: 'Torture',
    summary: (source: string, seed: number, faults: number) =>
      `${source}，种子 ${seed}，${faults} 次故障`,
    sample: '示例：领导者崩溃，另一个副本接任',
    passed: '所有检查均通过',
    steps: '当前步骤前后的事件',
    legend: 'C 代表所有客户端，R 代表副本，▲ 标出故障，★ 标出选举。按左右方向键可以逐步查看。',
  },
);

export function RunViewer({ cursor, name }: OpenRun): JSX.Element {
  const { faults, seed, source, steps, violations } = cursor.recording;
  const words = TEXT.value;
  const violation = steps[violations[0] ?? -1];
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => heading.current?.focus(), []);
  return (
    <div class="stack" onKeyDown={(event) => stepByKey(cursor, event)}>
      <div class="row runs-summary">
        <h2 ref={heading} tabIndex={-1}>
          {name ?? words.sample}
        </h2>
        <span class="dim">{words.summary(words[source], seed, faults.length)}</span>
        {violation === undefined ? (
          <span class="badge good">{words.passed}</span>
        ) : (
          <span class="badge bad">{STEP_WORDS[language.value].violation(violation.text)}</span>
        )}
      </div>
      <Controls cursor={cursor} />
      <Sentence cursor={cursor} />
      <div class="runs-columns">
        <div>
          <Diagram cursor={cursor} />
          <p class="hint">{words.legend}</p>
        </div>
        <div class="stack">
          <ReplicaTable cursor={cursor} />
          <StepDetails cursor={cursor} />
        </div>
      </div>
      <FilterForm cursor={cursor} />
    </div>
  );
}

/** Describes the current step. Not announced during playback: screen readers cannot keep up. */
function Sentence({ cursor }: CursorProps): JSX.Element {
  return (
    <p class="runs-sentence" aria-live={cursor.isPlaying.value ? 'off' : 'polite'}>
      {STEP_WORDS[language.value].sentence(cursor.step)}
    </p>
  );
}

function Diagram({ cursor }: CursorProps): JSX.Element {
  const { index, recording, shown } = cursor;
  const around = stepsAround(shown.value, index.value);
  const { events, indexes } = excerptOf(recording, around, STEP_WORDS[language.value]);
  return (
    <Lanes
      label={TEXT.value.steps}
      lanes={[CLIENTS, ...recording.replicas].map((name) => ({ name }))}
      events={events}
      current={indexes.lastIndexOf(index.value)}
      onSelect={(row) => cursor.goTo(indexes[row])}
    />
  );
}

/** The full player page for a scenario: diagrams, state tables, explanations and actions. */
import { useComputed } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { language, texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { Lanes } from '../diagram/lanes.tsx';
import type { Scenario } from '../../course/engine/scenario.ts';
import { ActionPanel } from './actions/action-panel.tsx';
import { LastResult } from './actions/last-result.tsx';
import { useAddressBar } from './address-bar.ts';
import { CATALOGUE } from '../../course/catalogue.ts';
import { Controls, stepByKey } from './controls.tsx';
import { Explanation } from './explanation.tsx';
import { MessageDelays } from './figures/message-delays.tsx';
import { LogGrid } from './log-grid.tsx';
import { type Player, usePlayer } from './player.ts';
import { drawingOf, isLog, markOf } from './scene-drawing.ts';
import { Share, type Shared } from './share.tsx';
import { StateMachines } from './state-machines.tsx';
import { StateTables } from './state-tables.tsx';
import { StepPicture } from './step-picture.tsx';
import { storyLink } from './story-link.ts';
import type { Timeline } from './timeline.ts';
import { Verdict } from './verdict.tsx';

const TEXT = texts(
  {
    course: 'The course',
    all: 'All scenarios',
    next: 'Next scenario',
    events: 'Events',
    state: 'What each process knows',
    jump: 'Jump to',
    exercise: 'Exercise.',
    own: 'This is your own branch. At its end, "Next" delivers the oldest message that is under way.',
    empty: 'Begin under "Your turn".',
    legend:
      'Time runs downwards. A dashed arrow is still under way. A ballot such as 2.3 is round 2 of proposer 3. The keys ← and → step back and forwards.',
  },
  {
    course: '课程',
    all: '全部场景',
    next: '下一个场景',
    events: '事件',
    state: '各进程知道什么',
    jump: '跳到',
    exercise: '练习：',
    own: '这是你自己的分支。走到末尾后，“下一步”会送达最早的在途消息。',
    empty: '请从“你来操作”开始。',
    legend:
      '时间自上而下，虚线箭头表示消息还在路上。形如 2.3 的编号表示 3 号提议者的第 2 轮。按 ← 和 → 键可以后退、前进。',
  },
);

export function ScenarioPage(props: {
  readonly scenario: Scenario;
  readonly start: Timeline;
}): JSX.Element {
  const player = usePlayer(props.scenario, props.start);
  useAddressBar(storyLink(props.scenario, player.timeline.value));
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => stepByKey(player, event);
    addEventListener('keydown', listener);
    return () => removeEventListener('keydown', listener);
  }, [player]);
  const scene = player.scene.value;
  const { exercise } = props.scenario;
  return (
    <>
      <Heading player={player} />
      <div class="course-player">
        <Stage player={player} />
        <div class="stack course-side">
          <Verdict scene={scene} />
          {exercise !== undefined && (
            <p class="course-exercise">
              <strong>{TEXT.value.exercise}</strong> {exercise[language.value]}
            </p>
          )}
          <div>
            <ActionPanel player={player} />
            <LastResult player={player} />
          </div>
          {scene.hasClient === true && <MessageDelays scene={scene} />}
          {isLog(scene) && <LogGrid scene={scene} />}
          {isLog(scene) && <StateMachines scene={scene} />}
          <h2 class="hidden-text">{TEXT.value.state}</h2>
          <StateTables scene={scene} />
        </div>
        <Diagram player={player} />
      </div>
    </>
  );
}

function Heading({ player }: { readonly player: Player }): JSX.Element {
  const { scenario } = player;
  const words = TEXT.value;
  const next = CATALOGUE[CATALOGUE.indexOf(scenario) + 1];
  const stop = (): Shared => {
    player.isPlaying.value = false;
    return {
      name: scenario.name,
      title: scenario.title[language.value],
      link: storyLink(scenario, player.timeline.value),
      drawing: drawingOf(player.scene.value),
    };
  };
  return (
    <header class="course-heading">
      <h1 tabIndex={-1}>{scenario.title[language.value]}</h1>
      <div class="row fine">
        <a href={linkTo(['learn'])}>{words.course}</a>
        <a href={linkTo(['learn'], { at: 'scenarios' })}>{words.all}</a>
        {next !== undefined && (
          <a href={linkTo(['learn', next.name], next.actions.length === 0 ? { step: '0' } : {})}>
            {words.next}
          </a>
        )}
        <Share stop={stop} />
      </div>
      <p>{scenario.sentence[language.value]}</p>
    </header>
  );
}

function Stage({ player }: { readonly player: Player }): JSX.Element {
  const note = player.note.value ?? TEXT.value.own;
  return (
    <div class="course-box">
      <Controls player={player} />
      <p class="course-note">{note === '' ? TEXT.value.empty : note}</p>
      <StepPicture
        scene={player.scene.value}
        step={player.step.value}
        row={player.row.value}
        speed={player.speed.value}
        label={TEXT.value.state}
      />
      <Explanation player={player} hasSources />
    </div>
  );
}

function Diagram({ player }: { readonly player: Player }): JSX.Element {
  const words = TEXT.value;
  const drawing = useComputed(() => drawingOf(player.scene.value));
  const rows = player.scene.value.moments.length;
  return (
    <div class="course-diagram">
      <Lanes
        {...drawing.value}
        label={words.events}
        current={player.row.value ?? rows - 1}
        selectableRows={rows}
        onSelect={(row) => player.goToRow(row)}
      />
      <Milestones player={player} />
      <p class="course-legend">{words.legend}</p>
    </div>
  );
}

/** Buttons that jump to the events in this branch where a value is chosen or learned. */
function Milestones({ player }: { readonly player: Player }): JSX.Element | null {
  const ending = player.ending.value;
  const marks = ending.moments.flatMap((moment, row) => {
    const mark = markOf(moment, ending);
    // For Multi-Paxos, list only safety violations: the log grid already shows each slot.
    return mark === undefined || (isLog(ending) && mark.kind !== 'alarm') ? [] : [{ ...mark, row }];
  });
  if (marks.length === 0) return null;
  return (
    <div class="course-milestones" role="group" aria-label={TEXT.value.jump}>
      {TEXT.value.jump}
      {marks.map(({ kind, row, text }) => (
        <button
          key={row}
          type="button"
          class={`small course-${kind}`}
          onClick={() => player.goToRow(row)}
        >
          {text}
        </button>
      ))}
    </div>
  );
}

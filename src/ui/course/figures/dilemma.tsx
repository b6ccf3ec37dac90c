/**
 * A figure in which the user picks the value for proposer P2, and sees the outcome in two histories
 * that P2 cannot distinguish.
 */
import { untracked, useSignal, useSignalEffect } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { language, texts } from '../../app/language.ts';
import type { Scene } from '../../../course/engine/run.ts';
import { sceneAfter } from '../../../course/engine/scene.ts';
import { scenarioNamed } from '../../../course/catalogue.ts';
import { Choices } from '../choices.tsx';
import { Controls } from '../controls.tsx';
import { isStill } from '../motion.ts';
import { type Player, useFigurePlayer } from '../player.ts';
import { StepPicture } from '../step-picture.tsx';
import { storyLink } from '../story-link.ts';
import { Verdict } from '../verdict.tsx';
import { type Decision, type Past, PASTS, storyIn } from './two-pasts.ts';

const TEXT = texts(
  {
    question: 'You are P2. What do you propose?',
    drop: "If A1 never got 'cat'",
    deliver: "If A1 accepted 'cat' too",
    asked: 'A majority has promised, and P2 has to decide.',
    heard: 'What you heard',
    watch: 'See every message',
    choices: { open: 'Not sure yet', keep: "My own 'dog'", giveUp: "The reported 'cat'" },
    open: 'You heard the same in both cases, so one answer has to be right for both.',
    keep: "In the first case you were lucky. In the second, 'cat' was already chosen, and now 'dog' is too: the lamp is sold twice.",
    giveUp:
      'One value is chosen in both cases. It is not yours, but consensus only asks that all agree.',
  },
  {
    question: '你是 P2，你提议哪个值？',
    drop: "假如 A1 没收到 'cat'",
    deliver: "假如 A1 也接受了 'cat'",
    asked: '多数派已作出承诺，轮到 P2 作决定了。',
    heard: '你收到的回答',
    watch: '查看每条消息',
    choices: { open: '还没想好', keep: "自己的 'dog'", giveUp: "报告里的 'cat'" },
    open: '两种情况下你收到的回答一模一样，所以你的决定必须对两种情况都成立。',
    keep: "第一种情况算你走运。第二种情况下 'cat' 早已被选定，现在 'dog' 也被选定了：一盏灯卖给了两个人。",
    giveUp: '两种情况下都只有一个值被选定。它不是你的值，但共识只要求大家一致。',
  },
);

const DECISIONS = ['open', 'keep', 'giveUp'] as const;

export function Dilemma(): JSX.Element {
  const words = TEXT.value;
  const decision = useSignal<Decision>('open');
  const scenario = useMemo(() => storyIn('deliver', 'open'), []);
  const { box, player } = useFigurePlayer(scenario);
  useSignalEffect(() => {
    const { actions } = storyIn('deliver', decision.value);
    if (decision.value === 'open' && player.actions.peek() === scenario.actions) return;
    untracked(() =>
      player.playFrom(actions, isStill.value ? actions.length : scenario.actions.length),
    );
  });
  return (
    <figure class="course-box course-dilemma" aria-label={words.question}>
      <Controls player={player} />
      <div ref={box} class="course-cases">
        {PASTS.map((past) => (
          <Case key={past} past={past} decision={decision.value} player={player} />
        ))}
      </div>
      <div class="course-question">
        <h3>{words.question}</h3>
        <Choices
          label={words.question}
          chosen={decision}
          options={DECISIONS.map((one) => [one, words.choices[one]])}
        />
        <p role="status">{words[decision.value]}</p>
      </div>
    </figure>
  );
}

/** Shows one of the two runs that the figure compares. Being equally long, they share a player. */
function Case(props: {
  readonly past: Past;
  readonly decision: Decision;
  readonly player: Player;
}): JSX.Element {
  const { decision, past, player } = props;
  const words = TEXT.value;
  const step = player.step.value;
  const { actions, setting } = useMemo(() => storyIn(past, decision), [decision]);
  const scene = sceneAfter(setting, actions.slice(0, step), language.value);
  const { moments } = scene;
  const isAsked = decision === 'open' && step === actions.length;
  const heard = moments.filter(({ text, to }) => to === 'P2' && text.startsWith('promise'));
  const timeline = { branches: [[], actions], branch: 1, step: Math.min(step, actions.length) };
  return (
    <div class="course-case">
      <h3>{words[past]}</h3>
      <StepPicture
        scene={shownOf(scene, isAsked)}
        step={step}
        row={moments.length - 1}
        speed={player.speed.value}
        label={words[past]}
      />
      <p class="course-told">{isAsked ? words.asked : moments.at(-1)?.why.sentence}</p>
      <p class="course-legend">{words.heard}</p>
      <ul>
        {heard.map(({ from, text }) => (
          <li key={from}>
            <b>{from}</b> <span class="mono">{text}</span>
          </li>
        ))}
      </ul>
      <Verdict scene={scene} />
      <a href={storyLink(scenarioNamed('sandbox'), timeline)}>{words.watch}</a>
    </div>
  );
}

/** Hides the unused learner L1, and P2's outgoing messages until the user has decided. */
function shownOf(scene: Scene, isAsked: boolean): Scene {
  return {
    ...scene,
    actors: scene.actors.filter(({ role }) => role !== 'learner'),
    tables: scene.tables.filter(({ who }) => who !== 'L1'),
    inFlight: scene.inFlight.filter(({ from, to }) => to !== 'L1' && !(isAsked && from === 'P2')),
  };
}

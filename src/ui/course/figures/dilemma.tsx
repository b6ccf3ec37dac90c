/** The reader decides for P2, and the protocol plays that decision in both possible pasts. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import { sceneAfter } from '../../../course/engine/scene.ts';
import { WORDS } from '../../../course/engine/words.ts';
import { scenarioNamed } from '../../../course/catalogue.ts';
import { Choices } from '../choices.tsx';
import { storyLink } from '../story-link.ts';
import { Verdict } from '../verdict.tsx';
import { actionsIn, type Decision, type Past, PASTS } from './two-pasts.ts';

const TEXT = texts(
  {
    question: 'You are P2. What do you propose?',
    drop: "If A1 never got 'cat'",
    deliver: "If A1 accepted 'cat' too",
    votes: 'What the acceptors have accepted',
    silent: 'silent',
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
    votes: '各接受者已接受的提案',
    silent: '无回应',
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
  return (
    <figure class="course-box course-dilemma" aria-label={words.question}>
      {PASTS.map((past) => (
        <Case key={past} past={past} decision={decision.value} />
      ))}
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

function Case({
  decision,
  past,
}: {
  readonly past: Past;
  readonly decision: Decision;
}): JSX.Element {
  const words = TEXT.value;
  const sandbox = scenarioNamed('sandbox');
  const actions = actionsIn(past, decision);
  const scene = sceneAfter(sandbox.setting, actions);
  const acceptors = scene.tables.filter(({ who }) => who.startsWith('A'));
  const heard = scene.moments.filter(({ text, to }) => to === 'P2' && text.startsWith('promise'));
  return (
    <div class="course-case">
      <h3>{words[past]}</h3>
      <p class="course-legend">{words.votes}</p>
      <dl>
        {acceptors.map(({ isUp, rows, who }) => (
          <div key={who} class={isUp ? '' : 'course-silent'}>
            <dt>
              {who} {!isUp && <small>{words.silent}</small>}
            </dt>
            <dd class="mono">{rows.find(({ name }) => name === WORDS.en.rows.accepted)?.value}</dd>
          </div>
        ))}
      </dl>
      <p class="course-legend">{words.heard}</p>
      <ul>
        {heard.map(({ from, text }) => (
          <li key={from}>
            <b>{from}</b> <span class="mono">{text}</span>
          </li>
        ))}
      </ul>
      <Verdict scene={scene} />
      <a href={storyLink(sandbox, { branches: [[], actions], branch: 1, step: actions.length })}>
        {words.watch}
      </a>
    </div>
  );
}

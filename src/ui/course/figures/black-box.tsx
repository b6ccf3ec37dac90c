/** Four values go in and one comes out. Each run is a real one, with other random delays. */
import { useComputed, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { draw } from '../../../paxos/random.ts';
import { texts } from '../../app/language.ts';
import type { Action } from '../../../course/engine/run.ts';
import { sceneAfter } from '../../../course/engine/scene.ts';
import { readStory } from '../../../course/engine/scenario.ts';
import { scenarioNamed } from '../../../course/catalogue.ts';
import { storyLink } from '../story-link.ts';

const TEXT = texts(
  {
    label: 'Four values in, one out',
    again: 'Run it again',
    inside: 'Look inside',
    result: (run: number, value: string, messages: number) =>
      `Run ${run}: after ${messages} messages, all agree on '${value}'.`,
  },
  {
    label: '四个值进去，一个出来',
    again: '再运行一次',
    inside: '看看内部',
    result: (run, value, messages) =>
      `第 ${run} 次运行：经过 ${messages} 条消息，大家一致认定 '${value}'。`,
  },
);

const VALUES = ['cat', 'pig', 'bird', 'dog'];

export function BlackBox(): JSX.Element {
  const words = TEXT.value;
  const run = useSignal(1);
  const actions = useComputed(() => contest(run.value)).value;
  const scenario = scenarioNamed('blackbox');
  const { moments } = sceneAfter(scenario.setting, actions);
  const winner = moments.find(({ chosen }) => chosen !== undefined)?.chosen ?? '';
  const timeline = { branches: [scenario.actions, actions], branch: 1, step: actions.length };
  return (
    <figure class="course-box" aria-label={words.label}>
      <div class="course-black-box">
        <ul>
          {VALUES.map((value) => (
            <li key={value} class="course-value">
              {value}
            </li>
          ))}
        </ul>
        <svg viewBox="0 0 80 80" preserveAspectRatio="none" aria-hidden="true">
          {VALUES.map((value, index) => (
            <path
              key={value}
              class={value === winner ? 'course-winner' : ''}
              d={`M0 ${10 + 20 * index}c40 0 40 ${24 - 16 * index} 80 ${24 - 16 * index}`}
            />
          ))}
        </svg>
        <b>Paxos</b>
        <svg viewBox="0 0 80 80" preserveAspectRatio="none" aria-hidden="true">
          <path class="course-winner" d="M0 40h80" />
        </svg>
        <span class="course-value course-chosen">{winner}</span>
      </div>
      <div class="course-foot">
        <button
          type="button"
          onClick={() => {
            run.value += 1;
          }}
        >
          {words.again}
        </button>
        <p role="status">
          {words.result(run.value, winner, moments.filter(({ kind }) => kind !== 'action').length)}
        </p>
        <a href={storyLink(scenario, timeline)}>{words.inside}</a>
      </div>
    </figure>
  );
}

/** Actions for the setting of the scenario. The seed decides who starts when, and the back-off. */
function contest(seed: number): readonly Action[] {
  const random = { random: seed };
  const proposals = VALUES.map((value, index) => ({
    line: `propose P${index + 1} ${value}`,
    turn: draw(random, 1, 1000),
  }))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ line }) => `${line}\nwait ${draw(random, 1, 6)}`);
  const script = `
    processes P1 P2 P3 P4 P5 A1 A2 A3 L1
    delay accept 3
    back-off 1..24 seed ${seed}
    ${proposals.join('\n')}
    wait 500`;
  const { actions, setting } = readStory({ ...scenarioNamed('blackbox'), script });
  const { backOff = { how: 'never' } } = setting;
  return [{ type: 'backOff', backOff }, ...actions];
}

/** Controls that advance the simulated clock and configure retries and heartbeats. */
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import type { Action, BackOff } from '../../../course/engine/run.ts';
import { isLog } from '../scene-drawing.ts';
import type { PanelProps } from './panel-props.ts';

const TEXT = texts(
  {
    hint: 'While time passes, messages arrive and timers run out.',
    wait: (ticks: number) => (ticks === 1 ? 'Wait 1 tick' : `Wait ${ticks} ticks`),
    retry: 'A refused proposer retries',
    never: 'only by hand',
    fixed: 'after a fixed delay',
    random: 'after a random delay',
    leader: 'only if it is the leader, P1',
    hidden: 'This scenario leaves out heartbeats or their answers, so a leader does not last.',
    show: 'Turn on heartbeats',
  },
  {
    hint: '时间流逝时，消息会到达，定时器会到期。',
    wait: (ticks) => `等待 ${ticks} 个周期`,
    retry: '提议者被拒绝后',
    never: '不自动重试',
    fixed: '等待固定时间再重试',
    random: '等待随机时间再重试',
    leader: '只有领导者 P1 重试',
    hidden: '这个场景略去了心跳或心跳的应答，所以领导者无法长期在任。',
    show: '开启心跳',
  },
);

const WAIT_TICKS = [1, 10];
const BACK_OFFS: readonly BackOff[] = [
  { how: 'never' },
  { how: 'random', low: 1, high: 1, seed: 1 },
  { how: 'random', low: 1, high: 16, seed: 7 },
  { how: 'leader', leader: 'P1' },
];

export function Clock(props: PanelProps): JSX.Element {
  return (
    <div class="stack">
      <p class="hint">{TEXT.value.hint}</p>
      <div class="row">
        {WAIT_TICKS.map((ticks) => (
          <button
            key={ticks}
            type="button"
            class="small"
            onClick={() => props.player.perform({ type: 'wait', ticks })}
          >
            {TEXT.value.wait(ticks)}
          </button>
        ))}
      </div>
      {isLog(props.scene) ? <Heartbeats {...props} /> : <Retries {...props} />}
    </div>
  );
}

function Retries({ player }: PanelProps): JSX.Element {
  const { backOff } =
    player.past.value.findLast((action) => action.type === 'backOff') ?? player.scenario.setting;
  const choose = (chosen: BackOff | undefined): void => {
    if (chosen !== undefined) player.perform({ type: 'backOff', backOff: chosen });
  };
  return (
    <label class="field">
      {TEXT.value.retry}
      <select
        value={backOffName(backOff)}
        onChange={({ currentTarget }) => choose(BACK_OFFS[currentTarget.selectedIndex])}
      >
        {BACK_OFFS.map(backOffName).map((name) => (
          <option key={name} value={name}>
            {TEXT.value[name]}
          </option>
        ))}
      </select>
    </label>
  );
}

function backOffName(backOff: BackOff = { how: 'never' }): BackOff['how'] | 'fixed' {
  return backOff.how === 'random' && backOff.low === backOff.high ? 'fixed' : backOff.how;
}

function Heartbeats({ player }: PanelProps): JSX.Element | null {
  const shown = player.past.value.flatMap((action) =>
    action.type === 'show' ? [action.messages] : [],
  );
  const actions = (player.scenario.setting.hidden ?? [])
    .filter((messages) => !shown.includes(messages))
    .map((messages): Action => ({ type: 'show', messages }));
  if (actions.length === 0) return null;
  return (
    <div class="row">
      <p class="hint">{TEXT.value.hidden}</p>
      <button type="button" class="small" onClick={() => player.perform(...actions)}>
        {TEXT.value.show}
      </button>
    </div>
  );
}

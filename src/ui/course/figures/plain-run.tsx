/** Plays a run with jargon-free captions, for use before ballots and phases are introduced. */
import type { ComponentChildren, JSX } from 'preact';
import type { Moment } from '../../../course/engine/run.ts';
import type { Scenario } from '../../../course/engine/scenario.ts';
import { texts } from '../../app/language.ts';
import { Controls, stepByKey } from '../controls.tsx';
import { type Player, useFigurePlayer } from '../player.ts';
import { typeOf, valueIn } from '../scene-machines.ts';
import { StepPicture } from '../step-picture.tsx';

const TEXT = texts(
  {
    start: 'Nothing has happened yet.',
    wants: (who: string, value: string) =>
      `${who} wants “${value}”. First it asks what has happened so far.`,
    retries: (who: string) => `${who} tries again.`,
    asked: (who: string) => `The question of ${who} arrives, and is answered.`,
    free: (who: string) => `${who} hears of no earlier vote.`,
    reported: (who: string, value: string) => `${who} hears of an earlier vote for “${value}”.`,
    votes: (who: string, value: string) => `${who} votes for “${value}”.`,
    counts: (who: string) => `${who} counts the votes.`,
    refuses: (who: string) => `${who} refuses, because a later attempt has begun.`,
    waits: (who: string) => `${who} was refused, and waits a moment.`,
    chosen: (value: string) => `A majority has voted for “${value}”. It is chosen.`,
    learns: (who: string, value: string) => `${who} finds out that “${value}” is chosen.`,
  },
  {
    start: '还没有发生任何事。',
    wants: (who, value) => `${who} 想要“${value}”。它先去问问此前发生过什么。`,
    retries: (who) => `${who} 再试一次。`,
    asked: (who) => `${who} 的询问送到了，对方作出回答。`,
    free: (who) => `${who} 得到的回答是：还没投过票。`,
    reported: (who, value) => `${who} 得知此前有人投给了“${value}”。`,
    votes: (who, value) => `${who} 投给“${value}”。`,
    counts: (who) => `${who} 在统计票数。`,
    refuses: (who) => `${who} 拒绝了，因为更晚的一轮已经开始。`,
    waits: (who) => `${who} 遭到拒绝，先等一会儿。`,
    chosen: (value) => `多数派投给了“${value}”，它被选定了。`,
    learns: (who, value) => `${who} 得知“${value}”已被选定。`,
  },
);

/** Plays a scenario, with `children` below it. Remount the component to switch scenarios. */
export function PlainRun(props: {
  readonly scenario: Scenario;
  readonly label: string;
  readonly children?: (player: Player) => ComponentChildren;
}): JSX.Element {
  const { box, player } = useFigurePlayer(props.scenario);
  const scene = player.scene.value;
  return (
    <div ref={box} onKeyDown={(event) => stepByKey(player, event)}>
      <Controls player={player} />
      <StepPicture
        scene={scene}
        step={player.step.value}
        speed={player.speed.value}
        label={props.label}
        isPlain
      />
      <div class="course-why">
        <p aria-live={player.isPlaying.value ? 'off' : 'polite'}>
          {sentenceOf(scene.moments, player.row.value ?? -1)}
        </p>
      </div>
      {props.children?.(player)}
    </div>
  );
}

function sentenceOf(moments: readonly Moment[], row: number): string {
  const words = TEXT.value;
  const main = moments[row];
  if (main === undefined) return words.start;
  // If several promises arrive together, describe the one that reports a vote.
  const report = moments.findLast(
    ({ action, text }) => action === main.action && /^promise.*'/.test(text),
  );
  const {
    chosen,
    from = '',
    kind,
    learned,
    text,
    to = '',
  } = typeOf(main.text) === 'promise' ? (report ?? main) : main;
  const value = valueIn(text);
  if (chosen !== undefined) return words.chosen(chosen);
  if (learned !== undefined) return words.learns(to, learned);
  if (kind === 'action')
    return value === undefined ? words.retries(from) : words.wants(from, value);
  if (kind === 'refused') return words.refuses(to);
  switch (typeOf(text)) {
    case 'prepare':
      return words.asked(from);
    case 'promise':
      return value === undefined ? words.free(to) : words.reported(to, value);
    case 'accept':
      return words.votes(to, value ?? '');
    case 'rejected':
      return words.waits(to);
    default:
      return words.counts(to);
  }
}

/** A real-time simulation of five replicas running the real Paxos core, with its controls. */
import { useComputed, useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import type { Deed, Frame } from '../../../course/live/live-run.ts';
import { Choices } from '../choices.tsx';
import { Speed } from '../controls.tsx';
import { useInView } from '../motion.ts';
import { clockOf, type LivePlayer } from './live-player.ts';
import { NEWS, TEXT } from './live-texts.ts';
import { bothWays, LiveLanes, Ring } from './live-views.tsx';

/** Captions that change too often to be announced by a screen reader. */
const ROUTINE = new Set(['leads', 'proposes', 'chosen']);
const ALARMS = new Set([
  'twoValues',
  'livelock',
  'allDown',
  'noMajority',
  'split',
  'cutOff',
  'leaderless',
]);

interface PartProps {
  readonly player: LivePlayer;
}

/** The live cluster figure. `children` adds extra controls. */
export function LivingCluster(
  props: PartProps & { readonly children?: ComponentChildren },
): JSX.Element {
  const { children, player } = props;
  const words = TEXT.value;
  const view = useSignal<'machines' | 'lanes'>('machines');
  const figure = useInView<HTMLElement>(0, (isInView) => {
    player.isInView.value = isInView;
  });
  const isRing = view.value === 'machines';
  return (
    <figure class="course-box live" aria-label={words.label} ref={figure}>
      <Sentence player={player} />
      <div class="live-picture">
        {isRing ? <Ring player={player} /> : <LiveLanes player={player} />}
      </div>
      <Deeds player={player} />
      <Clock player={player} />
      <div class="live-more">
        <p class="course-legend">{isRing ? words.hint : words.lanesHint}</p>
        <p class="course-legend live-legend">
          {Object.entries(words.legend).map(([kind, text]) => (
            <span key={kind} class={`live-${kind}`}>
              {text}
            </span>
          ))}
        </p>
        <Choices
          label={words.view}
          chosen={view}
          options={[
            ['machines', words.machines],
            ['lanes', words.lanes],
          ]}
        />
        {children}
      </div>
    </figure>
  );
}

function Sentence({ player }: PartProps): JSX.Element {
  const kind = useComputed(() => player.frame.value.news.kind).value;
  const text = useComputed(() => {
    const { broken, news } = player.frame.value;
    return player.isOver.value ? TEXT.value.over : NEWS.value[news.kind](news, broken);
  }).value;
  return (
    <p
      class={ALARMS.has(kind) ? 'live-sentence course-alarm' : 'live-sentence'}
      aria-live={ROUTINE.has(kind) ? 'off' : 'polite'}
      aria-atomic="true"
    >
      {text}
    </p>
  );
}

function leadersIn({ tables }: Frame): readonly string[] {
  return tables
    .filter(({ isUp, office }) => isUp && office?.role === 'leader')
    .map(({ who }) => who);
}

/** Computes each button's simulation actions. A button is disabled if its list is empty. */
const DEEDS = {
  crashLeader: (frame) => leadersIn(frame).map((who) => ({ type: 'crash', who })),
  write: (frame) => (leadersIn(frame).length > 0 ? [{ type: 'write' }] : []),
  isolate: (frame) =>
    leadersIn(frame).flatMap((leader) =>
      frame.actors.flatMap(({ name }) => (name === leader ? [] : bothWays('cut', leader, name))),
    ),
  repair: ({ cuts, tables }) => [
    ...cuts.map((link) => ({ type: 'heal', ...link }) as const),
    ...tables.filter(({ isUp }) => !isUp).map(({ who }) => ({ type: 'restart', who }) as const),
  ],
} satisfies Readonly<Record<string, (frame: Frame) => readonly Deed[]>>;

function Deeds({ player }: PartProps): JSX.Element {
  return (
    <div class="live-deeds">
      {(['crashLeader', 'write', 'isolate', 'repair'] as const).map((name) => (
        <DeedButton key={name} player={player} name={name} />
      ))}
    </div>
  );
}

function DeedButton({
  name,
  player,
}: PartProps & { readonly name: keyof typeof DEEDS }): JSX.Element {
  const isOff = useComputed(() => DEEDS[name](player.frame.value).length === 0).value;
  return (
    <button
      type="button"
      class={name === 'crashLeader' && !isOff ? 'dangerous' : ''}
      aria-disabled={isOff}
      onClick={() => player.perform(...DEEDS[name](player.frame.value))}
    >
      {TEXT.value[name]}
    </button>
  );
}

function Clock({ player }: PartProps): JSX.Element {
  const words = TEXT.value;
  const start = player.isOver.value ? words.reset : words.play;
  return (
    <div class="course-controls live-clock">
      <button type="button" class="primary" onClick={() => player.playOrPause()}>
        {player.isRunning.value ? words.pause : start}
      </button>
      <Scrubber player={player} />
      <Speed speed={player.speed} speeds={[0.25, 0.5, 1, 2, 4]} />
    </div>
  );
}

/** The time slider. It is a separate component because it re-renders on every tick. */
function Scrubber({ player }: PartProps): JSX.Element {
  const { tick } = player.frame.value;
  const { firstTick, latestTick } = player.run;
  return (
    <input
      type="range"
      aria-label={TEXT.value.time}
      aria-valuetext={player.isRunning.value ? undefined : clockOf(tick)}
      min={firstTick}
      max={latestTick}
      value={tick}
      onPointerDown={() => player.goTo(tick)}
      onInput={({ currentTarget }) => player.goTo(currentTarget.valueAsNumber)}
    />
  );
}

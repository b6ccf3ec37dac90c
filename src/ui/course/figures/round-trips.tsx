/** Compares the round trips of Multi-Paxos with running both phases for every slot. */
import type { JSX } from 'preact';
import type { Scene } from '../../../course/engine/run.ts';
import { texts } from '../../app/language.ts';

const TEXT = texts(
  {
    multi: (trips: number) => `Round trips with a leader: ${trips}`,
    single: (trips: number) => `With both phases for every slot: ${trips}`,
  },
  {
    multi: (trips) => `有领导者时的往返次数：${trips}`,
    single: (trips) => `如果每个槽位都走两个阶段：${trips}`,
  },
);

export function RoundTrips({ scene: { log, moments } }: { readonly scene: Scene }): JSX.Element {
  const campaigns = moments.filter(({ why }) => why.name === 'logCampaigns');
  const multi = [...campaigns.map(() => 1), ...log.map(() => 2)];
  const single = log.length === 0 ? multi : log.flatMap(() => [1, 2]);
  return (
    <div class="course-trips">
      <Trips text={TEXT.value.multi(multi.length)} phases={multi} />
      <Trips text={TEXT.value.single(single.length)} phases={single} />
    </div>
  );
}

function Trips(props: { readonly text: string; readonly phases: readonly number[] }): JSX.Element {
  return (
    <p>
      {props.text}
      <span aria-hidden="true">
        {props.phases.map((phase, index) => (
          <i key={index} class={`course-phase-${phase}`}>
            {phase}
          </i>
        ))}
      </span>
    </p>
  );
}

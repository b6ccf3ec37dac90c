/**
 * A figure that shows consensus as a black box: three values are proposed, and one is chosen. Each
 * replay runs the real Paxos code with different timing.
 */
import { useComputed, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { scenarioNamed } from '../../../course/catalogue.ts';
import { readStory, type Scenario } from '../../../course/engine/scenario.ts';
import { draw } from '../../../paxos/random.ts';
import { texts } from '../../app/language.ts';
import { Verdict } from '../verdict.tsx';
import { PlainRun } from './plain-run.tsx';

const TEXT = texts(
  { label: 'Three values in, one out', again: 'Run it again, with other timing' },
  { label: '三个值进去，一个出来', again: '换个时机再运行一次' },
);

const VALUES = ['cat', 'pig', 'dog'];

export function BlackBox(): JSX.Element {
  const words = TEXT.value;
  const run = useSignal(1);
  const scenario = useComputed(() => contest(run.value)).value;
  return (
    <figure class="course-box" aria-label={words.label}>
      <PlainRun key={run.value} scenario={scenario} label={words.label}>
        {(player) => (
          <div class="course-foot">
            <Verdict scene={player.scene.value} />
          </div>
        )}
      </PlainRun>
      <button type="button" class="small course-again" onClick={() => (run.value += 1)}>
        {words.again}
      </button>
    </figure>
  );
}

/** Builds a race of three proposers. The seed sets their start times and their backoff. */
function contest(seed: number): Scenario {
  const random = { random: seed };
  const proposals = VALUES.map((value, index) => ({
    line: `propose P${index + 1} ${value}`,
    turn: draw(random, 1, 1000),
  }))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ line }) => `${line}\nwait ${draw(random, 1, 3)}`);
  const script = `
    processes P1 P2 P3 A1 A2 A3
    back-off 3..24 seed ${seed}
    ${proposals.join('\n')}
    wait 500`;
  return readStory({ ...scenarioNamed('blackbox'), script });
}

/** Links that are cut and healed repeatedly. */
import { type Link, linksOf } from '../../simulator/faults/partition-shapes.ts';
import type { Random } from '../../simulator/random.ts';
import type { Fault, FaultContext } from '../fault.ts';
import { cut } from './cut-links.ts';
import { runaway, lastsUnderWatch } from './leadership.ts';
import { memoryFinding, mostMemory } from './memory.ts';
import { idsOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, expectAlone } from './recovery.ts';

const MIN_MS = 100;
const MAX_MS = 2_000;
/** Several times the memory of a replica under load without a fault. */
const RESIDENT_LIMIT_MIB = 512;

export const FLAP: Fault = {
  name: 'flap',
  id: 'N7',
  title: 'Links that are cut and healed every 100 ms to 2 s',
  episode: flapLinks,
};

async function flapLinks(context: FaultContext): Promise<void> {
  const { cluster, links, random } = context;
  const ids = idsOf(cluster.members());
  const flapping = drawFlapping(ids, random);
  const halfMs = random.between(MIN_MS, MAX_MS) / 2;
  const isTogether = random.chance(0.5);
  const names = flapping.map(([from, to]) => `${from}>${to}`).join(', ');
  const end = context.begin(`every ${2 * halfMs} ms: ${names}`, [...new Set(flapping.flat())]);
  const until = performance.now() + drawPeriodMs(random);
  const isDone = (): boolean => context.isOver() || performance.now() >= until;
  const flap = async (some: readonly Link[]): Promise<void> => {
    while (!isDone()) {
      const mend = cut(links, some);
      await context.lasts(halfMs);
      mend();
      await context.lasts(halfMs);
    }
  };
  const groups = isTogether ? [flapping] : flapping.map((link) => [link]);
  const watched = lastsUnderWatch(context, until - performance.now());
  const measured = mostMemory(context, until - performance.now());
  await Promise.all(groups.map(flap));
  const report = await watched;
  const most = await measured;
  end();
  expectAlone(context, 'ballots do not rise too fast: flapping links', runaway(report));
  const finding = memoryFinding(most, RESIDENT_LIMIT_MIB);
  expectAlone(context, 'memory is bounded: flapping links', finding);
  await becomeHealthy(context);
}

/** One direction, both directions, all links of one replica, or all links. */
function drawFlapping(ids: readonly number[], random: Random): readonly Link[] {
  const [one = 0, other = 0] = random.shuffle(ids);
  return random.pick<readonly Link[]>([
    [[one, other]],
    [
      [one, other],
      [other, one],
    ],
    linksOf(ids).filter((link) => link.includes(one)),
    linksOf(ids),
  ]);
}

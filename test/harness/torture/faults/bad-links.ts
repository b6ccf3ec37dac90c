/** Lost, late, repeated, reordered, damaged or fragmented messages. */
import { type Link, linksOf } from '../../simulator/faults/partition-shapes.ts';
import type { Random } from '../../simulator/random.ts';
import type { LinkRules } from '../../../../src/dev/links/fault-table.ts';
import type { FaultContext, Fault } from '../fault.ts';
import { applyRules } from './cut-links.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs } from './recovery.ts';

export interface Badness {
  /** A description for people. */
  readonly text: string;
  readonly rules: LinkRules;
}

const MAX_LOSS = 0.5;
const MAX_DELAY_MS = 2_000;
/** 32 kbit/s. */
const NARROW_BYTES_PER_S = 4_000;
const MAX_COPIES = 5;
const MAX_LATE_MS = 60_000;
const MAX_CORRUPTION = 0.3;
const PERCENT = 100;

export function drawLoss(random: Random): Badness {
  const loss = random.between(1, MAX_LOSS * PERCENT) / PERCENT;
  return { text: `${Math.round(loss * PERCENT)} % lost`, rules: { loss } };
}

export function drawDelay(random: Random): Badness {
  const least = random.between(0, MAX_DELAY_MS / 2);
  const most = random.between(least, MAX_DELAY_MS);
  return { text: `${least} to ${most} ms late`, rules: { delayMs: [least, most] } };
}

export function narrow(): Badness {
  return { text: '32 kbit/s', rules: { bytesPerSecond: NARROW_BYTES_PER_S } };
}

export function drawCopies(random: Random): Badness {
  const most = random.between(1, MAX_COPIES);
  const lateMs = random.between(0, MAX_LATE_MS);
  const rules = { duplication: 1, copies: { most, lateMs } };
  return { text: `each message repeated up to ${most} times, up to ${lateMs} ms later`, rules };
}

export function drawDisorder(random: Random): Badness {
  const most = random.between(1, MAX_DELAY_MS / 4);
  return { text: `out of order within ${most} ms`, rules: { delayMs: [0, most], reorder: true } };
}

export function drawCorruption(random: Random): Badness {
  const corruption = random.between(1, MAX_CORRUPTION * PERCENT) / PERCENT;
  return { text: `${Math.round(corruption * PERCENT)} % damaged`, rules: { corruption } };
}

export function inPieces(): Badness {
  return { text: 'byte by byte', rules: { byteByByte: true } };
}

export function both(one: Badness, other: Badness): Badness {
  return { text: `${one.text}, ${other.text}`, rules: { ...one.rules, ...other.rules } };
}

/** Applies the rules to some links for a while. Resolves when the cluster is healthy again. */
export async function makeBad(
  context: FaultContext,
  badness: Badness,
  meanwhile: () => Promise<void> = () => Promise.resolve(),
): Promise<void> {
  const { links, random } = context;
  const on = await drawLinks(context);
  const end = context.begin(`${badness.text}: ${on.text}`, on.ids);
  const mend = applyRules(links, on.links, badness.rules);
  await Promise.all([context.lasts(drawPeriodMs(random)), meanwhile()]);
  mend();
  end();
  await becomeHealthy(context);
}

interface BadLinks {
  readonly text: string;
  readonly ids: readonly number[];
  readonly links: readonly Link[];
}

/** All links, or those from or to some replicas, or both. */
async function drawLinks(context: FaultContext): Promise<BadLinks> {
  const { cluster, random } = context;
  const all = idsOf(cluster.members());
  if (random.chance(0.5)) return { text: 'all links', ids: all, links: linksOf(all) };
  const ids = idsOf(await drawTarget(context, ['leader', 'nonLeader', 'minority']));
  const way = random.pick(['from', 'to', 'from and to'] as const);
  const links = linksOf(all).filter(
    ([from, to]) => (way !== 'to' && ids.includes(from)) || (way !== 'from' && ids.includes(to)),
  );
  return { text: `links ${way} ${namesOf(ids)}`, ids, links };
}

/** A bad network with loss, delay, jitter and little bandwidth. */
export const SLOW: Fault = {
  name: 'slow',
  id: 'N8',
  title: 'Messages lost (1 to 50 %), late (up to 2 s, with jitter), at 32 kbit/s',
  episode: (context) => makeBad(context, drawSlowness(context)),
};

function drawSlowness({ random }: FaultContext) {
  switch (random.between(1, 5)) {
    case 1:
      return drawLoss(random);
    case 2:
      return narrow();
    case 3:
      return both(drawLoss(random), drawDelay(random));
    default:
      return drawDelay(random);
  }
}

/** Repeated messages, some of them much later and in other streams, and reordered ones. */
export const REPEAT: Fault = {
  name: 'repeat',
  id: 'N9',
  title: 'Messages repeated 1 to 5 times, up to 60 s later; messages out of order',
  episode: (context) => makeBad(context, drawRepetition(context)),
};

function drawRepetition({ random }: FaultContext) {
  switch (random.between(1, 4)) {
    case 1:
      return drawCopies(random);
    case 2:
      return drawDisorder(random);
    default:
      return both(drawCopies(random), drawDisorder(random));
  }
}

/** The actions of `synod fault`, and what their arguments mean. */
import { UsageError } from '../../process/exit-status.ts';
import { harmSchema, type Harm } from '../local-cluster/control.ts';

/** A replica id, or `leader` for whichever replica is the leader when the fault is injected. */
export type ReplicaChoice = number | 'leader';

/** The links between replicas that a fault applies to, always in both directions. */
export type LinkChoice =
  | { readonly type: 'all' }
  | { readonly type: 'of'; readonly who: ReplicaChoice }
  | { readonly type: 'between'; readonly a: ReplicaChoice; readonly b: ReplicaChoice };

type Range = readonly [least: number, most: number];

export type LinkFault =
  /** A partition. Replicas not listed in `sides` form one more group. */
  | { readonly type: 'partition'; readonly sides: readonly (readonly ReplicaChoice[])[] }
  | { readonly type: 'isolate'; readonly who: ReplicaChoice }
  /** Cuts a link in one direction only. */
  | { readonly type: 'cut'; readonly from: ReplicaChoice; readonly to: ReplicaChoice }
  | { readonly type: 'slow'; readonly at: LinkChoice; readonly delayMs: Range }
  /** Drops or duplicates a fraction of the messages. `share` is from 0 to 1. */
  | { readonly type: 'drop' | 'duplicate'; readonly at: LinkChoice; readonly share: number }
  | { readonly type: 'heal'; readonly at: LinkChoice }
  | {
      readonly type: 'flap';
      readonly a: ReplicaChoice;
      readonly b: ReplicaChoice;
      readonly periodMs: number;
    };

export type Action =
  | { readonly type: 'status' | 'heal' | 'leader' }
  | { readonly type: 'url'; readonly who: ReplicaChoice }
  | { readonly type: 'kill' | 'restart' | 'pause' | 'resume'; readonly who: ReplicaChoice }
  | { readonly type: 'link'; readonly fault: LinkFault }
  | { readonly type: 'harm'; readonly who: ReplicaChoice; readonly harm: Harm };

const MAX_DELAY_MS = 60_000;
const MIN_PERIOD_MS = 50;
const MAX_PERIOD_MS = 60_000;
const MIN_PERCENT = 0.1;
/** The argument count of `slow A MS`, which distinguishes it from `slow A B MS`. */
const ARGUMENTS_OF_SLOW_A = 2;

/** Parses a fault action, or throws `UsageError`. The argument count is already checked. */
export function parseAction(name: string, args: readonly string[]): Action {
  const [first = '', second = ''] = args;
  switch (name) {
    case 'status':
    case 'leader':
      return { type: name };
    case 'heal':
      if (args.length === 0) return { type: name };
      if (first !== 'links') throw new UsageError(`only "links" can follow heal, not "${first}"`);
      return { type: 'link', fault: { type: name, at: linksOf(args.slice(1)) } };
    case 'url':
    case 'kill':
    case 'restart':
    case 'pause':
    case 'resume':
      return { type: name, who: replicaOf(first) };
    case 'skew':
      return { type: 'harm', who: replicaOf(first), harm: clockOf(second) };
    case 'fill-disk':
      return { type: 'harm', who: replicaOf(first), harm: { type: 'fullDisk' } };
    case 'corrupt':
      return { type: 'harm', who: replicaOf(first), harm: { type: 'corrupt' } };
    default:
      return { type: 'link', fault: parseLinkFault(name, args) };
  }
}

function parseLinkFault(name: string, args: readonly string[]): LinkFault {
  const [first = '', second = '', third = ''] = args;
  switch (name) {
    case 'partition':
      return { type: name, sides: sidesOf(args) };
    case 'isolate':
      return { type: name, who: replicaOf(first) };
    case 'cut': {
      const { a: from, b: to } = pairOf(first, second);
      return { type: name, from, to };
    }
    case 'slow': {
      // The arguments of `slow` are `all MS [JITTER]`, `A MS`, or `A B MS [JITTER]`.
      const named = first === 'all' || args.length === ARGUMENTS_OF_SLOW_A ? 1 : 2;
      return { type: name, at: linksOf(args.slice(0, named)), delayMs: delayOf(args.slice(named)) };
    }
    case 'drop':
    case 'duplicate': {
      const share = numberOf('PERCENT', first, [MIN_PERCENT, 100]) / 100;
      return { type: name, share, at: linksOf(args.slice(1)) };
    }
    case 'flap': {
      const periodMs = numberOf('PERIOD', third, [MIN_PERIOD_MS, MAX_PERIOD_MS]);
      return { type: name, ...pairOf(first, second), periodMs };
    }
    default:
      throw new Error(`the action "${name}" is declared, but has no meaning`);
  }
}

function replicaOf(text: string): ReplicaChoice {
  if (text === 'leader') return 'leader';
  if (/^[1-9]$/.test(text)) return Number(text);
  throw new UsageError(`a replica is a number from 1 to 9, or "leader", not "${text}"`);
}

/** Parses two replica arguments, which must differ. */
function pairOf(first: string, second: string): Record<'a' | 'b', ReplicaChoice> {
  const [a, b] = [replicaOf(first), replicaOf(second)];
  if (a === b) throw new UsageError(`${a} does not have a link to itself`);
  return { a, b };
}

/** Parses a link selection: `[all]`, `A`, or `A B`. */
function linksOf([first = 'all', second]: readonly string[]): LinkChoice {
  if (second !== undefined) return { type: 'between', ...pairOf(first, second) };
  return first === 'all' ? { type: 'all' } : { type: 'of', who: replicaOf(first) };
}

function sidesOf(args: readonly string[]): readonly (readonly ReplicaChoice[])[] {
  const sides = args.map((side) => side.split(',').map(replicaOf));
  const all = sides.flat();
  const twice = all.find((one, index) => all.indexOf(one) !== index);
  if (twice !== undefined) throw new UsageError(`${twice} is named twice`);
  return sides;
}

function delayOf([ms = '', jitter = '0', surplus]: readonly string[]): Range {
  if (surplus !== undefined)
    throw new UsageError(`too many arguments: "${surplus}" would be ignored`);
  const least = numberOf('MS', ms, [1, MAX_DELAY_MS]);
  return [least, least + numberOf('JITTER', jitter, [0, MAX_DELAY_MS])];
}

function clockOf(text: string): Harm {
  const harm = harmSchema.safeParse(
    text.startsWith('x')
      ? { type: 'rate', rate: Number(text.slice(1)) }
      : { type: 'offset', ms: Number(text) },
  );
  if (harm.success && /^[+-]?\d+$|^x\d+(\.\d+)?$/.test(text)) return harm.data;
  throw new UsageError(
    `a skew is whole milliseconds (5000, -5000) or a rate from x0.5 to x2 (x1.05), not "${text}"`,
  );
}

function numberOf(what: string, text: string, [least, most]: Range): number {
  const value = /^\d{1,6}(\.\d{1,3})?$/.test(text) ? Number(text) : Number.NaN;
  if (value >= least && value <= most) return value;
  throw new UsageError(`${what} must be a number from ${least} to ${most}, not "${text}"`);
}

/** The command line of `scripts/fault`. */
import { readCommandLine, UsageError } from '../command-line.ts';
import { CLUSTER_WITH, FAULT } from '../local-cluster/called-as.ts';
import { harmSchema, type Harm } from '../local-cluster/control.ts';

export const HELP = `usage: ${FAULT} ACTION ... [--data DIR | --compose]

Causes a fault in the running cluster, and prints what it did and how to undo it. REPLICA, A and B are
the number of a replica, or "leader".

processes
  kill REPLICA             kill the process (SIGKILL); it stays down until it is restarted
  restart REPLICA          start the process; if it runs, stop it gracefully first
  pause REPLICA            freeze the process (SIGSTOP); its connections stay open, but do not answer
  resume REPLICA           let a frozen process continue (SIGCONT)

links between replicas (clients can still reach every replica)
  partition A,B C ...      separate these groups from each other; unnamed replicas form another group.
                           This replaces earlier cuts, while the following actions add to them
  isolate REPLICA          cut a replica off from all others
  cut A B                  lose everything that A sends to B, but not what B sends to A
  slow A B MS [JITTER]     delay each message between A and B by MS to MS+JITTER milliseconds
  slow A MS                delay all messages from and to A; "slow all MS [JITTER]" delays all messages
  drop PERCENT [A [B]]     lose this share of the messages: all, those of A, or those between A and B
  duplicate PERCENT [A [B]]
                           repeat this share of the messages, some of them late
  flap A B PERIOD          cut the link between A and B for PERIOD ms, restore it for PERIOD ms, repeat
  heal links [A [B]]       repair only links: all, those of A, or those between A and B

clocks and disks (containers have no clocks of their own)
  skew REPLICA MS|xRATE    set the clock wrong by 5000 or -5000 ms, or let it run at x1.05; 0 ends this
  fill-disk REPLICA        let the disk seem full; nothing is written to it
  corrupt REPLICA          stop a replica, damage a file of its data, and start it; one at a time

  heal                     repair everything: links, processes, clocks and disks
  status                   show all replicas, the leader, and the links with faults

for your own scripts, such as those in src/dev/stories
  leader                   print the number of the leader
  url REPLICA              print the URL for clients

  --data DIR   the cluster of "${CLUSTER_WITH} --data DIR" (default: ./data)
  --compose    the cluster of "docker compose up" (default if no other cluster is running)

See docs/internals/fault-injection.md for details.`;

/** `leader` is the replica that leads when the fault happens. */
export type ReplicaChoice = number | 'leader';

/** Links in both directions. */
export type LinkChoice =
  | { readonly type: 'all' }
  | { readonly type: 'of'; readonly who: ReplicaChoice }
  | { readonly type: 'between'; readonly a: ReplicaChoice; readonly b: ReplicaChoice };

type Range = readonly [least: number, most: number];

export type LinkFault =
  /** The replicas in none of the groups form another one. */
  | { readonly type: 'partition'; readonly sides: readonly (readonly ReplicaChoice[])[] }
  | { readonly type: 'isolate'; readonly who: ReplicaChoice }
  /** In one direction only. */
  | { readonly type: 'cut'; readonly from: ReplicaChoice; readonly to: ReplicaChoice }
  | { readonly type: 'slow'; readonly at: LinkChoice; readonly delayMs: Range }
  /** `share` is from 0 to 1. */
  | { readonly type: 'drop' | 'duplicate'; readonly at: LinkChoice; readonly share: number }
  | { readonly type: 'heal'; readonly at: LinkChoice }
  | {
      readonly type: 'flap';
      readonly a: ReplicaChoice;
      readonly b: ReplicaChoice;
      readonly periodMs: number;
    };

export type Action =
  | { readonly type: 'help' | 'status' | 'heal' | 'leader' }
  | { readonly type: 'url'; readonly who: ReplicaChoice }
  | { readonly type: 'kill' | 'restart' | 'pause' | 'resume'; readonly who: ReplicaChoice }
  | { readonly type: 'link'; readonly fault: LinkFault }
  | { readonly type: 'harm'; readonly who: ReplicaChoice; readonly harm: Harm };

export interface FaultCommand {
  readonly action: Action;
  /** The folder of the cluster, if it was named. */
  readonly data: string | undefined;
  readonly compose: boolean;
}

const MAX_DELAY_MS = 60_000;
const MIN_PERIOD_MS = 50;
const MAX_PERIOD_MS = 60_000;
const MIN_PERCENT = 0.1;
/** `slow A MS` has two arguments; with more, `slow` names two replicas. */
const ARGUMENTS_OF_SLOW_A = 2;

/** Throws `UsageError`. */
export function parseFaultCommand(argv: readonly string[]): FaultCommand {
  const { values, positionals } = readCommandLine({
    args: argv.map(hideMinus),
    allowPositionals: true,
    options: {
      data: { type: 'string' },
      compose: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  const { data, compose, help } = values;
  if (compose && data !== undefined) {
    throw new UsageError('--data and --compose cannot be used together');
  }
  const action = help ? ({ type: 'help' } as const) : parseAction(positionals.map(showMinus));
  return { action, data, compose };
}

/** `parseArgs` would take a negative number for an option. */
const MINUS = 'minus ';
const hideMinus = (text: string) => (/^-\d/.test(text) ? `${MINUS}${text.slice(1)}` : text);
const showMinus = (text: string) =>
  text.startsWith(MINUS) ? `-${text.slice(MINUS.length)}` : text;

function parseAction([name, ...rest]: readonly string[]): Action {
  const given = new Arguments(name ?? '', rest);
  switch (name) {
    case 'status':
    case 'leader':
      given.end();
      return { type: name };
    case 'heal':
      if (given.takes('links')) return { type: 'link', fault: { type: name, at: given.links() } };
      given.end();
      return { type: name };
    case 'url':
    case 'kill':
    case 'restart':
    case 'pause':
    case 'resume':
      return { type: name, who: given.last(given.replica()) };
    case 'skew': {
      const who = given.replica();
      return { type: 'harm', who, harm: given.last(given.clock()) };
    }
    case 'fill-disk':
      return { type: 'harm', who: given.last(given.replica()), harm: { type: 'fullDisk' } };
    case 'corrupt':
      return { type: 'harm', who: given.last(given.replica()), harm: { type: 'corrupt' } };
    default:
      return { type: 'link', fault: parseLinkFault(name, given) };
  }
}

function parseLinkFault(name: string | undefined, given: Arguments): LinkFault {
  switch (name) {
    case 'partition':
      return { type: name, sides: given.sides() };
    case 'isolate':
      return { type: name, who: given.last(given.replica()) };
    case 'cut': {
      const [from, to] = given.last(given.pair());
      return { type: name, from, to };
    }
    case 'slow':
      return { type: name, ...given.delayedLinks() };
    case 'drop':
    case 'duplicate': {
      const share = given.number('PERCENT', MIN_PERCENT, 100) / 100;
      return { type: name, share, at: given.links() };
    }
    case 'flap': {
      const [a, b] = given.pair();
      const periodMs = given.last(given.number('PERIOD', MIN_PERIOD_MS, MAX_PERIOD_MS));
      return { type: name, a, b, periodMs };
    }
    default:
      throw new UsageError(
        name === undefined ? 'no action is given' : `there is no action "${name}"`,
      );
  }
}

/** The arguments of an action. Each method removes and checks the next ones. */
class Arguments {
  readonly #action: string;
  readonly #left: string[];

  constructor(action: string, given: readonly string[]) {
    this.#action = action;
    this.#left = [...given];
  }

  end(): void {
    if (this.#left.length > 0) throw this.#error(`one argument too many: "${this.#left[0]}"`);
  }

  /** Returns a value that was read, if nothing comes after it. */
  last<T>(value: T): T {
    this.end();
    return value;
  }

  /** Removes the next argument if it is this word. */
  takes(word: string): boolean {
    const isNext = this.#left[0] === word;
    if (isNext) this.#left.shift();
    return isNext;
  }

  replica(): ReplicaChoice {
    return this.#parseReplica(this.#next('a replica'));
  }

  /** Two different replicas. */
  pair(): readonly [ReplicaChoice, ReplicaChoice] {
    const [a, b] = [this.replica(), this.replica()];
    if (a === b) throw this.#error(`${a} has no link to itself`);
    return [a, b];
  }

  number(what: string, least: number, most: number): number {
    const text = this.#next(what);
    const value = /^\d{1,6}(\.\d{1,3})?$/.test(text) ? Number(text) : Number.NaN;
    if (value >= least && value <= most) return value;
    throw this.#error(`${what} must be a number from ${least} to ${most}, not "${text}"`);
  }

  sides(): readonly (readonly ReplicaChoice[])[] {
    const sides = [this.#next('a side'), ...this.#left.splice(0)].map((side) =>
      side.split(',').map((text) => this.#parseReplica(text)),
    );
    const all = sides.flat();
    const twice = all.find((one, index) => all.indexOf(one) !== index);
    if (twice !== undefined) throw this.#error(`${twice} is named twice`);
    return sides;
  }

  /** `[all]`, `A`, or `A B`, as the last arguments. */
  links(): LinkChoice {
    if (this.takes('all') || this.#left.length === 0) return this.last({ type: 'all' });
    if (this.#left.length === 1) return { type: 'of', who: this.replica() };
    const [a, b] = this.last(this.pair());
    return { type: 'between', a, b };
  }

  /** `all MS [JITTER]`, `A MS`, or `A B MS [JITTER]`. */
  delayedLinks(): { readonly at: LinkChoice; readonly delayMs: Range } {
    if (this.takes('all')) return { at: { type: 'all' }, delayMs: this.#delay() };
    if (this.#left.length <= ARGUMENTS_OF_SLOW_A) {
      return { at: { type: 'of', who: this.replica() }, delayMs: this.#delay() };
    }
    const [a, b] = this.pair();
    return { at: { type: 'between', a, b }, delayMs: this.#delay() };
  }

  clock(): Harm {
    const text = this.#next('MS or xRATE');
    const harm = harmSchema.safeParse(
      text.startsWith('x')
        ? { type: 'rate', rate: Number(text.slice(1)) }
        : { type: 'offset', ms: Number(text) },
    );
    if (harm.success && /^[+-]?\d+$|^x\d+(\.\d+)?$/.test(text)) return harm.data;
    throw this.#error(
      `must be whole milliseconds (5000, -5000) or a rate from x0.5 to x2 (x1.05), not "${text}"`,
    );
  }

  #delay(): Range {
    const least = this.number('MS', 1, MAX_DELAY_MS);
    const jitter = this.#left.length === 0 ? 0 : this.number('JITTER', 0, MAX_DELAY_MS);
    return this.last([least, least + jitter]);
  }

  #next(what: string): string {
    const text = this.#left.shift();
    if (text === undefined) throw this.#error(`${what} is missing`);
    return text;
  }

  #parseReplica(text: string): ReplicaChoice {
    if (text === 'leader') return 'leader';
    if (/^[1-9]$/.test(text)) return Number(text);
    throw this.#error(`a replica is a number from 1 to 9, or "leader", not "${text}"`);
  }

  #error(problem: string): UsageError {
    return new UsageError(`${this.#action}: ${problem}`);
  }
}

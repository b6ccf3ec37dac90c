/** The options of `npm run simulate`. */
import { availableParallelism } from 'node:os';
import type { parseArgs } from 'node:util';
import {
  optionalWholeNumber,
  readCommandLine,
  UsageError,
  wholeNumber,
} from '../../../../src/dev/command-line.ts';

export const USAGE = `usage: npm run simulate -- [--seeds N] [--from SEED] [--minutes M] [options]
       npm run simulate -- --seed SEED [--trace] [options]
       npm run simulate -- --replay FILE [--trace-all]

Runs simulated clusters ("worlds") in which messages are lost, disks fail and replicas crash, and
checks every invariant of the protocol. A seed decides everything that happens in its world.

Many worlds:
  --seeds N      number of seeds to run (default: 1000; with --minutes, no limit)
  --from SEED    first seed (default: 1)
  --minutes M    start no new worlds after M minutes
  --jobs N       worlds to run in parallel (default: one for each processor)
  A run of 60 minutes or 20000 seeds also fails if it misses a probe, which is a rare branch of the
  code that a run of this length must reach.

One world:
  --seed SEED    run the world of this seed twice, and compare the runs
  --trace        show what happened, with a lane for each replica: the last 400 important lines
  --trace-all    show all lines, including heartbeats
  --save FILE    write the trace to a file, which opens in the page of "npx synod learn runs"
  --replay FILE  run the world of a saved trace again, and compare

Both:
  --replicas N   replicas in each world (default: chosen by the seed)
  --events N     minimum number of events before the faults end (default: chosen by the seed)
  --no-shrink    do not look for a smaller version of a failure
  --help         show this text

A failure is printed with the command that replays it. Then the simulator looks for the smallest
version of it, shows it, and saves it under runs/simulate. See docs/internals/histories.md.

Exit status: 0 if all worlds passed, 1 if one failed or none was run, 2 if an option is wrong.
`;

/** Settings that replace what the seeds draw, for all worlds of a run. */
export interface WorldChange {
  readonly replicas: number | undefined;
  readonly minEvents: number | undefined;
}

export interface TraceView {
  readonly isShown: boolean;
  readonly isComplete: boolean;
}

export type RunRequest =
  | { readonly type: 'help' }
  | {
      readonly type: 'many';
      readonly from: number;
      /** Undefined: as many as `minutes` allow. */
      readonly seeds: number | undefined;
      readonly minutes: number | undefined;
      readonly jobs: number;
      readonly change: WorldChange;
      readonly shrinks: boolean;
    }
  | {
      readonly type: 'one';
      readonly seed: number;
      readonly change: WorldChange;
      readonly view: TraceView;
      readonly save: string | undefined;
      readonly shrinks: boolean;
    }
  | { readonly type: 'replay'; readonly file: string; readonly view: TraceView };

const MAX_SEED = 2 ** 31 - 1;
const MAX_REPLICAS = 9;
const DEFAULT_SEEDS = 1_000;

const OPTIONS = {
  seeds: { type: 'string' },
  from: { type: 'string' },
  minutes: { type: 'string' },
  jobs: { type: 'string' },
  seed: { type: 'string' },
  trace: { type: 'boolean' },
  'trace-all': { type: 'boolean' },
  save: { type: 'string' },
  replay: { type: 'string' },
  replicas: { type: 'string' },
  events: { type: 'string' },
  'no-shrink': { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

type Values = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'];

/** The options that each kind of run accepts. */
const UNDERSTOOD = {
  many: ['seeds', 'from', 'minutes', 'jobs', 'replicas', 'events', 'no-shrink'],
  one: ['seed', 'trace', 'trace-all', 'save', 'replicas', 'events', 'no-shrink'],
  replay: ['replay', 'trace', 'trace-all'],
} as const;

/** Throws `UsageError`. */
export function parseOptions(args: readonly string[]): RunRequest {
  const { values } = readCommandLine({ args: [...args], options: OPTIONS });
  if (values.help === true) return { type: 'help' };
  if (values.replay !== undefined) {
    refuseOthers(values, 'replay');
    return { type: 'replay', file: values.replay, view: viewOf(values) };
  }
  return values.seed === undefined ? manyOf(values) : oneOf(values, values.seed);
}

function manyOf(values: Values): RunRequest {
  refuseOthers(values, 'many');
  const minutes = values.minutes === undefined ? undefined : positive('minutes', values.minutes);
  const seeds = optionalWholeNumber('--seeds', values.seeds, { max: MAX_SEED });
  const jobs = optionalWholeNumber('--jobs', values.jobs, { max: 1_024 }) ?? availableParallelism();
  const from = wholeNumber('--from', values.from ?? '1', { min: 0, max: MAX_SEED });
  return {
    type: 'many',
    from,
    seeds: seeds ?? (minutes === undefined ? DEFAULT_SEEDS : undefined),
    minutes,
    jobs,
    change: changeOf(values),
    shrinks: values['no-shrink'] !== true,
  };
}

function oneOf(values: Values, seed: string): RunRequest {
  refuseOthers(values, 'one');
  return {
    type: 'one',
    seed: wholeNumber('--seed', seed, { min: 0, max: MAX_SEED }),
    change: changeOf(values),
    view: viewOf(values),
    save: values.save,
    shrinks: values['no-shrink'] !== true,
  };
}

function refuseOthers(values: Values, type: keyof typeof UNDERSTOOD): void {
  const understood: readonly string[] = UNDERSTOOD[type];
  const other = Object.keys(values).find((name) => !understood.includes(name));
  if (other === undefined) return;
  const [first] = understood;
  const scope = type === 'many' ? 'needs --seed or --replay' : `cannot be combined with --${first}`;
  throw new UsageError(`--${other} ${scope}`);
}

function changeOf(values: Values): WorldChange {
  return {
    replicas: optionalWholeNumber('--replicas', values.replicas, { max: MAX_REPLICAS }),
    minEvents: optionalWholeNumber('--events', values.events, { max: MAX_SEED }),
  };
}

function viewOf(values: Values): TraceView {
  const isComplete = values['trace-all'] === true;
  return { isShown: isComplete || values.trace === true, isComplete };
}

function positive(name: string, text: string): number {
  const number = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && number > 0) return number;
  throw new UsageError(`--${name}: must be a number above 0, not "${text}"`);
}

/** The options of `npm run simulate`. */
import { availableParallelism } from 'node:os';
import { wholeNumber } from '../../../../src/process/command-line/option-values.ts';
import { positiveNumber } from './positive-number.ts';
import {
  parseCommandLine,
  scriptCommand,
} from '../../../../src/process/command-line/program-run.ts';
import type { StrictCommand } from '../../../../src/process/command-line/strict-command.ts';

const ABOUT =
  'Runs simulated clusters ("worlds") in which messages are lost, disks fail and replicas crash, and ' +
  'checks every invariant of the protocol. A seed decides everything that happens in its world.';
const EPILOGUE = `A run of 60 minutes or 20000 seeds also fails if it misses a probe, which is a rare branch of the
code, or if two features were never active together.

A failure is printed with the command that replays it. Then the simulator looks for the smallest
version of it, shows it, and saves it under runs/simulate. docs/internals/histories.md describes the format.

Exit status: 0 if all worlds passed, 1 if one failed or none was run, 2 if an option is wrong.`;

/** Settings that replace what the seeds draw, for all worlds of a run. */
export interface WorldChange {
  readonly replicas: number | undefined;
  readonly minEvents: number | undefined;
  readonly isSwarm?: boolean | undefined;
}

export interface TraceView {
  readonly isShown: boolean;
  readonly isComplete: boolean;
}

export type RunRequest =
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
  | {
      readonly type: 'backups';
      readonly from: number;
      readonly seeds: number;
      readonly isShown: boolean;
    }
  | { readonly type: 'replay'; readonly file: string; readonly view: TraceView };

const MAX_SEED = 2 ** 31 - 1;
const MAX_REPLICAS = 9;
const DEFAULT_SEEDS = 1_000;

type Flags = Readonly<
  Partial<
    Record<'seeds' | 'from' | 'minutes' | 'jobs' | 'seed' | 'replicas' | 'events', number> &
      Record<'save' | 'replay', string> &
      Record<'trace' | 'traceAll' | 'shrink' | 'backups' | 'swarm', boolean>
  >
>;

/** The options that each kind of run accepts. */
const UNDERSTOOD = {
  many: ['seeds', 'from', 'minutes', 'jobs', 'replicas', 'events', 'swarm', 'no-shrink'],
  one: ['seed', 'trace', 'trace-all', 'save', 'replicas', 'events', 'swarm', 'no-shrink'],
  replay: ['replay', 'trace', 'trace-all'],
} as const;

export function simulateCommand(): StrictCommand {
  const [count, seed] = [wholeNumber({ max: MAX_SEED }), wholeNumber({ min: 0, max: MAX_SEED })];
  return scriptCommand('npm run simulate --', ABOUT, EPILOGUE)
    .optionsGroup('Many worlds:')
    .option(
      '--seeds <N>',
      'number of seeds to run (default: 1000; with --minutes, no limit)',
      count,
    )
    .option('--from <seed>', 'first seed (default: 1)', seed)
    .option('--minutes <M>', 'start no new worlds after M minutes', positiveNumber())
    .option(
      '--jobs <N>',
      'worlds to run in parallel (default: one for each processor)',
      wholeNumber({ max: 1_024 }),
    )
    .optionsGroup('One world:')
    .option('--seed <seed>', 'run the world of this seed twice, and compare the runs', seed)
    .option(
      '--trace',
      'show what happened, with a lane for each replica: the last 400 important lines',
    )
    .option('--trace-all', 'show all lines, including heartbeats')
    .option('--save <file>', 'write the trace to a file, which opens with "npx synod learn runs"')
    .option('--replay <file>', 'run the world of a saved trace again, and compare')
    .optionsGroup('Both:')
    .option(
      '--replicas <N>',
      'replicas in each world (default: chosen by the seed)',
      wholeNumber({ max: MAX_REPLICAS }),
    )
    .option(
      '--events <N>',
      'minimum number of events before the faults end (default: chosen by the seed)',
      count,
    )
    .option('--swarm', 'run only worlds with a random set of features (default: one seed in five)')
    .option('--backups', 'run worlds with archives, single backups and restores instead')
    .option('--no-shrink', 'do not look for a smaller version of a failure');
}

/** Throws `UsageError`. */
export function parseOptions(args: readonly string[]): RunRequest {
  const command = simulateCommand();
  const flags = parseCommandLine(command, args).opts<Flags>();
  const { from = 1, jobs = availableParallelism(), minutes, replay, save, seed } = flags;
  const { shrink: shrinks = true, trace = false, traceAll = false } = flags;
  const view = { isShown: traceAll || trace, isComplete: traceAll };
  const { events, replicas, swarm } = flags;
  if (swarm) command.refuseUnused((name) => name === 'events', 'with --swarm');
  const change = { replicas, minEvents: events, isSwarm: swarm };
  const allowOnly = (names: readonly string[], when: string) =>
    command.refuseUnused((name) => !names.includes(name), when);
  if (flags.backups === true) {
    allowOnly(
      ['backups', ...(seed === undefined ? ['seeds', 'from'] : ['seed', 'trace'])],
      'with --backups',
    );
    const seeds = seed === undefined ? (flags.seeds ?? DEFAULT_SEEDS) : 1;
    return { type: 'backups', from: seed ?? from, seeds, isShown: trace };
  }
  if (replay !== undefined) {
    allowOnly(UNDERSTOOD.replay, 'with --replay');
    return { type: 'replay', file: replay, view };
  }
  if (seed !== undefined) {
    allowOnly(UNDERSTOOD.one, 'with --seed');
    return { type: 'one', seed, change, view, save, shrinks };
  }
  allowOnly(UNDERSTOOD.many, 'without --seed or --replay');
  const seeds = flags.seeds ?? (minutes === undefined ? DEFAULT_SEEDS : undefined);
  return { type: 'many', from, seeds, minutes, jobs, change, shrinks };
}

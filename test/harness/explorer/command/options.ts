/** The options of `npm run explore`. */
import { existsSync, readFileSync } from 'node:fs';
import { listOf, oneOf, wholeNumber } from '../../../../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  scriptCommand,
} from '../../../../src/process/command-line/program-run.ts';
import {
  type StrictCommand,
  StrictOption,
} from '../../../../src/process/command-line/strict-command.ts';
import { PREPARED_STATES } from '../core/prepared-states.ts';
import {
  ALL_REDUCTIONS,
  type CoreScope,
  DEFAULT_CORE_SCOPE,
  NO_REDUCTIONS,
} from '../core/scope.ts';
import type { ExplorationLimits } from '../explorer.ts';
import { REPAIR_SCOPES, type RepairScope } from '../repairs/scopes.ts';

const MODELS = ['core', 'repairs', 'course', 'paxos-example'] as const;
const MEBIBYTE = 1024 ** 2;
const OF_CORE = /^(?!model|text|scope|paths|max-)/;
const OF_LEASES = /^(beats|expiry|returns)$/;
/** What the steps to a prepared state depend on. */
const OF_START =
  /^(replicas|non-voting|phase2|next-voters|proposers|slots|learners|holders|no-commands|settled)$/;
const SCOPES = new Map<string, RepairScope>(Object.entries(REPAIR_SCOPES));
const STARTS = new Map<string, CoreScope>(Object.entries(PREPARED_STATES));

export interface ExplorationRequest {
  readonly model: (typeof MODELS)[number];
  /** Only used for the course: the text that states the rules. */
  readonly text: string;
  readonly repairs: RepairScope;
  /** Only used for the core. */
  readonly scope: CoreScope;
  readonly limits: Partial<ExplorationLimits>;
  readonly printsPaths: boolean;
}

interface Flags extends Partial<Omit<CoreScope, 'reductions'>> {
  readonly model: ExplorationRequest['model'];
  readonly text: string;
  readonly scope: string;
  readonly reductions: boolean;
  readonly from?: string;
  readonly without?: readonly string[];
  readonly paths?: boolean;
  readonly maxStates?: number;
  readonly maxMemoryMb?: number;
}

function exploreCommand(): StrictCommand {
  const [count, countOrZero, usual] = [wholeNumber(), wholeNumber({ min: 0 }), DEFAULT_CORE_SCOPE];
  const without = new StrictOption(
    '--without <name>',
    `turn off one reduction: ${Object.keys(ALL_REDUCTIONS).join(', ')}`,
  );
  return scriptCommand(
    'npm run explore --',
    'Visits every state that a small cluster can reach, and checks the invariants in each.',
    `Exit status: 0 if every state was visited and all is well, 1 if an invariant is violated or something
that must be reached is not, 2 if an option is invalid, 3 if a limit ended the search.`,
  )
    .option('--model <name>', MODELS.join(', '), oneOf(MODELS), 'core')
    .option('--text <file>', 'the text whose rules --model course follows', 'docs/learn/paxos.md')
    .option(
      '--scope <name>',
      `what --model repairs searches: ${[...SCOPES.keys()].join(', ')}`,
      oneOf([...SCOPES.keys()]),
      'three',
    )
    .option('--paths', 'print a shortest path to everything that must be reached')
    .option('--max-states <N>', 'maximum number of states (default: 1000000000)', count)
    .option(
      '--max-memory-mb <N>',
      'maximum memory for visited and pending states (default: 8192)',
      count,
    )
    .optionsGroup('With --model core:')
    .option('--replicas <N>', 'number of replicas', count, usual.replicas)
    .option(
      '--non-voting <ids>',
      'replicas without a vote in the first epoch, such as 4',
      listOf(count),
    )
    .option('--phase2 <N>', 'size of a phase 2 quorum; phase 1 needs just enough to overlap', count)
    .option(
      '--next-voters <ids>',
      'replica 1 ends the first epoch instead of proposing a command. These replicas vote in the second epoch, such as 1,2',
      listOf(count),
    )
    .option(
      '--proposers <N>',
      'number of replicas that campaign, with one command each',
      count,
      usual.proposers,
    )
    .option('--slots <N>', 'number of slots in the log', count, usual.slots)
    .option('--campaigns <N>', 'campaigns of each proposer', count, usual.campaigns)
    .option(
      '--crashes <N>',
      'total number of crashes, each followed by a restart',
      countOrZero,
      usual.crashes,
    )
    .option(
      '--losses <N>',
      'number of messages that may be lost; one that never arrives has the same effect',
      countOrZero,
      usual.losses,
    )
    .option(
      '--duplicates <N>',
      'number of messages that may arrive twice',
      countOrZero,
      usual.duplicates,
    )
    .option('--reader <id>', 'this replica makes one read, and followers learn from votes', count)
    .option('--shared-votes', 'followers learn from votes, also without a reader')
    .option('--learners <ids>', 'only these followers learn from votes', listOf(count))
    .option('--collects', 'the reader collects its own quorum of confirmations')
    .option('--settled', 'begin when replica 1 leads, its NOOP is delivered and leases are held')
    .option(
      '--from <state>',
      `begin in a prepared state, with its own defaults: ${[...STARTS.keys()].join(', ')}`,
      oneOf([...STARTS.keys()]),
    )
    .option('--no-commands', 'leaders propose only their NOOP')
    .option('--holders <ids>', 'these replicas may hold a read lease', listOf(count))
    .option('--beats <N>', 'total number of further heartbeats; a new lease takes 3', countOrZero)
    .option('--expiry', 'leases may end: for their holders, and later for the leaders')
    .option('--returns', 'holders may give their leases back')
    .option('--heartbeats', 'also deliver the heartbeats that a new leader sends at once')
    .option('--no-reductions', 'also visit states that are known to make no difference')
    .addOption(without.repeatable());
}

/** Throws `UsageError`. */
export function readRequest(args: readonly string[]): ExplorationRequest {
  const command = exploreCommand();
  const flags = parseCommandLine(command, args).opts<Flags>();
  const {
    from = '',
    maxMemoryMb,
    maxStates,
    model,
    paths,
    reductions,
    scope: ofRepairs,
    text,
    without = [],
    ...sizes
  } = flags;
  if (model !== 'course') command.refuseUnused((name) => name === 'text', 'without --model course');
  if (model !== 'repairs')
    command.refuseUnused((name) => name === 'scope', 'without --model repairs');
  if (model !== 'core') command.refuseUnused((name) => OF_CORE.test(name), 'without --model core');
  if (model === 'course' && !existsSync(text)) command.error(`--text: there is no file ${text}`);
  const unknown = without.find((name) => !Object.hasOwn(ALL_REDUCTIONS, name));
  if (unknown !== undefined) command.error(`--without: unknown reduction "${unknown}"`);
  const left = { ...ALL_REDUCTIONS, ...Object.fromEntries(without.map((name) => [name, false])) };
  if (from !== '') command.refuseUnused((name) => OF_START.test(name), 'with --from');
  const given = Object.entries(sizes).filter(
    ([name]) => command.getOptionValueSource(name) !== 'default',
  );
  const scope: CoreScope = {
    ...(STARTS.get(from) ?? DEFAULT_CORE_SCOPE),
    ...Object.fromEntries(given),
    reductions: reductions ? left : NO_REDUCTIONS,
  };
  if (scope.reader > scope.replicas) command.error('--reader: must not exceed --replicas');
  for (const name of ['holders', 'learners'] as const) {
    if (scope[name].some((id) => id > scope.replicas))
      command.error(`--${name}: must not exceed --replicas`);
  }
  if (scope.reader === 0) command.refuseUnused((name) => name === 'collects', 'without --reader');
  if (scope.holders.length === 0)
    command.refuseUnused((name) => OF_LEASES.test(name), 'without --holders');
  if (scope.settled && scope.nonVoting.includes(1))
    command.error('--settled: replica 1 must have a vote');
  if (scope.proposers > scope.replicas) command.error('--proposers: must not exceed --replicas');
  if (scope.phase2 > scope.replicas - scope.nonVoting.length)
    command.error('--phase2: must not exceed the number of voters');
  return {
    model,
    text: model === 'course' ? readFileSync(text, 'utf8') : '',
    scope,
    repairs: SCOPES.get(ofRepairs) ?? REPAIR_SCOPES.three,
    limits: {
      ...(maxStates !== undefined && { maxStates }),
      ...(maxMemoryMb !== undefined && { maxMemoryBytes: maxMemoryMb * MEBIBYTE }),
    },
    printsPaths: paths === true,
  };
}

/** The options of `npm run mutants`. */
import { availableParallelism } from 'node:os';
import { listOf, wholeNumber } from '../../../src/process/command-line/option-values.ts';
import { parseCommandLine, scriptCommand } from '../../../src/process/command-line/program-run.ts';
import {
  type StrictCommand,
  StrictOption,
} from '../../../src/process/command-line/strict-command.ts';

export interface Options {
  readonly isList: boolean;
  readonly only: readonly string[] | undefined;
  readonly patches: readonly string[];
  /** Undefined: depends on the bug's priority. */
  readonly seeds: number | undefined;
  readonly from: number;
  readonly isQuick: boolean;
  readonly jobs: number;
  readonly baseline: number;
  readonly seedMs: number;
  readonly json: string | undefined;
  readonly markdown: string | undefined;
  readonly keepsCopies: boolean;
}

interface Flags extends Pick<Options, 'from' | 'jobs' | 'baseline'> {
  readonly only?: readonly string[];
  readonly seeds?: number;
  readonly quick?: boolean;
  readonly seedSeconds: number;
  readonly json?: string;
  readonly markdown?: string;
  readonly keep?: boolean;
  readonly patch?: readonly string[];
  readonly list?: boolean;
}

function mutantsCommand(): StrictCommand {
  const patch = new StrictOption(
    '--patch <file>',
    'plant the bug in this patch (a unified diff of files in src/) instead; may be repeated',
  );
  return scriptCommand(
    'npm run mutants --',
    'Plants known bugs in copies of the source, one at a time, and runs the simulator until it finds them.',
    `Exit status: 0 if every bug was found by an expected invariant (a bug from a patch: by any), 1 if one
was not, 2 if one could not be planted or an option is wrong.`,
  )
    .option(
      '--only <ids>',
      'plant only these bugs, such as M01,M33; M04 includes its variants M04a, M04b ...',
      listOf(String),
    )
    .option(
      '--seeds <N>',
      'seeds to try for each bug (default: 2000 for P0, 20000 for P1 and patches)',
      wholeNumber(),
    )
    .option('--from <seed>', 'first seed', wholeNumber(), 1)
    .option('--quick', 'first try the seeds that are known to find the bug')
    .option(
      '--jobs <N>',
      'seeds to run in parallel, one for each processor unless given',
      wholeNumber(),
      availableParallelism(),
    )
    .option(
      '--baseline <N>',
      'seeds that must first pass without any bug',
      wholeNumber({ min: 0 }),
      20,
    )
    .option('--seed-seconds <N>', 'CPU time after which a seed counts as hung', wholeNumber(), 60)
    .option('--json <file>', 'write the results to a file, as JSON')
    .option('--markdown <file>', 'write the results to a file, as a Markdown table')
    .option('--keep', 'keep the copies of the source in runs/mutants')
    .addOption(patch.repeatable())
    .option('--list', 'list the bugs, and run nothing');
}

export function readOptions(args: readonly string[]): Options {
  const command = mutantsCommand();
  const flags = parseCommandLine(command, args).opts<Flags>();
  const { baseline, from, jobs, json, list = false, markdown, only, patch = [], seeds } = flags;
  if (list) command.refuseUnused((name) => name !== 'list', 'with --list');
  if (patch.length > 0) {
    command.refuseUnused((name) => /^(only|quick|json|markdown)$/.test(name), 'with --patch');
  }
  return {
    isList: list,
    only,
    patches: patch,
    seeds,
    from,
    isQuick: flags.quick === true,
    jobs,
    baseline,
    seedMs: 1_000 * flags.seedSeconds,
    json,
    markdown,
    keepsCopies: flags.keep === true,
  };
}

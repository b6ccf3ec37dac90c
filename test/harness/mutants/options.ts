/** The options of `npm run mutants`. */
import { availableParallelism } from 'node:os';
import {
  optionalWholeNumber,
  readCommandLine,
  refuseUnused,
  wholeNumber,
} from '../../../src/dev/command-line.ts';

export const HELP = `usage: npm run mutants -- [--only M01,M33] [--seeds N] [--from SEED] [--quick] [--jobs N]
                           [--baseline N] [--json FILE] [--markdown FILE] [--keep]
       npm run mutants -- --patch FILE [--patch FILE2] [--seeds N] [--from SEED] [--jobs N]
       npm run mutants -- --list

Plants known bugs in copies of the source, one at a time, and runs the simulator until it finds them.

  --only IDS       plant only these bugs; M04 includes its variants M04a, M04b ...
  --seeds N        seeds to try for each bug (default: 2000 for P0, 20000 for P1 and patches)
  --from SEED      first seed (default: 1)
  --quick          first try the seeds that are known to find the bug
  --jobs N         seeds to run in parallel (default: one for each processor)
  --baseline N     seeds that must first pass without any bug (default: 20)
  --seed-seconds N processor time after which a seed counts as hung (default: 60)
  --json FILE      write the results to a file, as JSON
  --markdown FILE  write the results to a file, as a Markdown table
  --keep           keep the copies of the source in runs/mutants
  --patch FILE     plant the bug in this patch (a unified diff of files in src/) instead
  --list           list the bugs, and run nothing
  --help           show this text

Exit status: 0 if every bug was found by an expected invariant (a bug from a patch: by any), 1 if one
was not, 2 if one could not be planted or an option is wrong.
`;

export interface Options {
  readonly isHelp: boolean;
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

export function readOptions(args: readonly string[]): Options {
  const { given, values } = parse(args);
  if (values.list) refuseUnused(given, (name) => name !== 'list', 'with --list');
  if (values.patch.length > 0) {
    refuseUnused(given, (name) => /^(only|quick|json|markdown)$/.test(name), 'with --patch');
  }
  return {
    isHelp: values.help,
    isList: values.list,
    only: values.only?.split(',').map((id) => id.trim()),
    patches: values.patch,
    seeds: optionalWholeNumber('--seeds', values.seeds),
    from: wholeNumber('--from', values.from),
    isQuick: values.quick,
    jobs: wholeNumber('--jobs', values.jobs),
    baseline: wholeNumber('--baseline', values.baseline, { min: 0 }),
    seedMs: 1_000 * wholeNumber('--seed-seconds', values['seed-seconds']),
    json: values.json,
    markdown: values.markdown,
    keepsCopies: values.keep,
  };
}

function parse(args: readonly string[]) {
  return readCommandLine({
    args: [...args],
    options: {
      help: { type: 'boolean', short: 'h', default: false },
      list: { type: 'boolean', default: false },
      only: { type: 'string' },
      patch: { type: 'string', multiple: true, default: [] },
      seeds: { type: 'string' },
      from: { type: 'string', default: '1' },
      quick: { type: 'boolean', default: false },
      jobs: { type: 'string', default: String(availableParallelism()) },
      baseline: { type: 'string', default: '20' },
      'seed-seconds': { type: 'string', default: '60' },
      json: { type: 'string' },
      markdown: { type: 'string' },
      keep: { type: 'boolean', default: false },
    },
  });
}

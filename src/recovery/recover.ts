/**
 * `npm run recover -- --dir PATH [--dir PATH ...]`: for a cluster that has lost a majority of its
 * replicas for good. Shows what the remaining data directories have for each slot, and changes
 * nothing in them. With `--write --config FILE` it makes a new cluster of one replica from the best
 * of that data, in the data directory named by the configuration. It also fences the remaining
 * directories, so that no replica can start on them.
 *
 *   status 0   the report was printed; with `--write`, the new directory is complete
 *   status 1   failed: a directory is in use, belongs to another cluster or cannot be identified, the
 *              new one is not empty, or the disk failed
 *   status 2   an option or the configuration is wrong
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { messageOf } from '../config/unknown-values.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { unknownFlag } from '../config/config.ts';
import type { OwnMember } from '../config/sole-member.ts';
import { FLAGS, parseArguments, type RecoveryArguments } from './arguments.ts';
import { guardOutput } from '../process/lost-output.ts';
import { loadNewMember, warningsOn } from './new-member.ts';
import { rebuildCluster } from './rebuild-cluster.ts';
import { planRecovery } from './plan.ts';
import { slotLines, summaryLines, survivorLines } from './report.ts';
import { openScratch, refuseWithin, type Scratch } from './scratch-directory.ts';
import {
  type Closers,
  openSurvivor,
  rootOf,
  type SurvivingDirectory,
} from './surviving-directory.ts';
import { readSurvivors, refuseMixedDirectories } from './survivors.ts';
import { refuseNonEmpty } from '../storage/directory/new-cluster.ts';

keepDebuggerClosed();

/** `synod recover` runs this file with its own name in place of the path. */
const isCommand = process.argv[1]?.startsWith('synod ') === true;
const CALL = isCommand ? 'synod recover' : 'npm run recover --';
const EXAMPLES = `
Examples:
  synod recover --dir /var/lib/synod                 changes nothing yet
  synod recover --dir /var/lib/synod --write --config new-1.json
`;
const HELP = `usage: ${CALL} --dir PATH [--dir PATH ...] [--slots] [--scratch PATH]
       ${CALL} --dir PATH [--dir PATH ...] --write [--past-lost] --config FILE
                          [--SETTING VALUE ...]

Shows what is left of a cluster that has lost a majority of its replicas for good, and changes
nothing. With --write it makes a new cluster of one replica from the best of it.
docs/guide/operations.md describes the whole procedure.

  --dir PATH       a remaining data directory; repeat it for each one
  --slots          report every slot separately
  --scratch PATH   where to make copies; by default the system's temporary directory

  --write          create the data directory named in the configuration, and fence the remaining
                   ones, so that no replica can start on them
  --past-lost      also recover the slots after a lost one
  --config FILE    the configuration of the new replica; its dataDir must be empty or missing
  --SETTING VALUE  any setting of a replica: ${isCommand ? 'synod serve' : 'npm start --'} --help lists them
  --help

Status 0: done; 1: failed; 2: an option or the configuration is wrong.
${isCommand ? EXAMPLES : ''}`;
const ADD = isCommand ? '"synod members add"' : 'POST /v1/cluster/members';
const CLUSTER_ID_BYTES = 16;
const INTERRUPTED = 1;

function refuse(...problems: readonly string[]): void {
  for (const problem of problems) process.stderr.write(`${problem}\n`);
  process.exitCode = 2;
}

function print(lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}

async function main(argv: readonly string[]): Promise<void> {
  if (argv.includes('--help') || argv.includes('-h')) return void process.stdout.write(HELP);
  const parsed = parseArguments(argv, (flag) => unknownFlag(flag, FLAGS));
  if (parsed.type === 'refused') return refuse(parsed.problem, '--help explains');
  const own = parsed.writes ? loadNewMember(parsed.rest, FLAGS) : undefined;
  if (own?.type === 'refused') return refuse(...own.problems);
  const roots = parsed.dirs.map(rootOf);
  const twice = roots.find((root, at) => roots.indexOf(root) !== at);
  if (twice !== undefined) return refuse(`--dir: ${twice} is given twice`);
  if (own !== undefined) {
    refuseNonEmpty(own.dataDir, 'a recovery needs an empty directory');
    refuseWithin(resolve(own.dataDir), roots);
  }
  const scratch = openScratch(parsed.scratch, roots);
  const closers: Closers = [];
  removeOnSignals(scratch);
  try {
    await recover({ roots, parsed, own, scratch, closers });
  } finally {
    for (let close = closers.pop(); close !== undefined; close = closers.pop()) await close();
    scratch.remove();
  }
}

interface Recovery {
  readonly roots: readonly string[];
  readonly parsed: RecoveryArguments;
  readonly own: OwnMember | undefined;
  readonly scratch: Scratch;
  /**
   * Keeps locks and databases until the end, so that no replica starts on a directory being read.
   */
  readonly closers: Closers;
}

async function recover({ closers, own, parsed, roots, scratch }: Recovery): Promise<void> {
  print([`making copies in ${scratch.path}, which are deleted afterwards`]);
  const directories: SurvivingDirectory[] = [];
  for (const [at, root] of roots.entries()) {
    const place = join(scratch.path, String(at + 1));
    mkdirSync(place);
    directories.push(await openSurvivor(root, place, closers));
  }
  refuseMixedDirectories(directories);
  const read = await readSurvivors(directories);
  const plan = planRecovery(read, parsed);
  for (const survivor of read.survivors) print(survivorLines(survivor, read));
  print([...slotLines(plan, parsed.listsSlots), ...summaryLines(plan, read)]);
  if (own === undefined) return;
  const { address, dataDir, replicaId } = own;
  const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
  const at = new Date().toISOString();
  const made = await rebuildCluster(read, plan, {
    dataDir,
    replicaId,
    address,
    clusterId,
    at,
    closers,
    scratch: scratch.path,
  });
  print([
    '',
    `fenced: ${roots.join(', ')}`,
    `new cluster ${clusterId}, epoch ${made.membership.epoch}: only replica ${replicaId}, in ${dataDir}, ` +
      `with everything up to slot ${made.appliedUpTo}; its revisions start above ${made.revision}`,
    `start this replica, then add others with ${ADD}`,
  ]);
  process.stderr.write(warningsOn(own, made));
}

function removeOnSignals(scratch: Scratch): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      scratch.remove();
      process.exit(INTERRUPTED);
    });
  }
}

guardOutput();
try {
  await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`not recovered: ${messageOf(error)}\n`);
  process.exitCode = 1;
}

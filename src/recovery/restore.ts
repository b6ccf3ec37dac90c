/**
 * `npm run restore -- --file BACKUP --config FILE`: restores a backup into the data directory named
 * by the configuration. A replica started on it is a new cluster of its own.
 *
 *   status 0   the directory is complete
 *   status 1   failed: the backup is damaged, the directory is not empty, or the disk failed
 *   status 2   an option or the configuration is wrong
 */
import { randomBytes } from 'node:crypto';
import { messageOf } from '../config/unknown-values.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { amount } from '../cli/progress.ts';
import { guardOutput } from '../process/lost-output.ts';
import { loadNewMember, warningsOn } from './new-member.ts';
import { restoreBackup } from '../storage/directory/restore-backup.ts';

keepDebuggerClosed();

/** `synod restore` runs this file with its own name in place of the path. */
const isCommand = process.argv[1]?.startsWith('synod ') === true;
const EXAMPLES = `
Examples:
  synod restore today.backup --config replica-1.json
  ssh vault cat today.backup.gz | synod restore - --config replica-1.json
`;
const HELP = `usage: ${isCommand ? 'synod restore BACKUP' : 'npm run restore -- --file BACKUP'} --config FILE [--SETTING VALUE ...]

Restores a backup made with GET /v1/snapshot into the data directory of a new replica. Started on
it, the replica is a new cluster of its own, to which others can be added.

  --file BACKUP    the backup: a file, a pipe, or - for standard input; it may be gzipped
  --config FILE    the configuration of the new replica; its dataDir must be empty or missing
  --SETTING VALUE  any setting of a replica: ${isCommand ? 'synod serve' : 'npm start --'} --help lists them
  --help

Status 0: the directory is complete; 1: failed; 2: an option or the configuration is wrong.
${isCommand ? EXAMPLES : ''}`;
const ADD = isCommand ? '"synod members add"' : 'POST /v1/cluster/members';
const CLUSTER_ID_BYTES = 16;

function refuse(...problems: readonly string[]): void {
  for (const problem of problems) process.stderr.write(`${problem}\n`);
  process.exitCode = 2;
}

interface Arguments {
  readonly files: readonly string[];
  /** The configuration of the new replica. */
  readonly rest: readonly string[];
}

function readArguments(argv: readonly string[]): Arguments {
  const files: string[] = [];
  const rest: string[] = [];
  const left = [...argv];
  for (let arg = left.shift(); arg !== undefined; arg = left.shift()) {
    // All options have a value, so any other word is the backup.
    const isValue = /^--[^=]+$/.test(rest.at(-1) ?? '');
    if (!isValue && (arg === '-' || !arg.startsWith('-'))) files.push(arg);
    else if (arg === '--file') files.push(left.shift() ?? '');
    else if (arg.startsWith('--file=')) files.push(arg.slice('--file='.length));
    else rest.push(arg);
  }
  return { files, rest };
}

async function main(argv: readonly string[]): Promise<void> {
  const asksHelp = argv.includes('--help') || argv.includes('-h');
  if (asksHelp || (isCommand && argv.length === 0)) return void process.stdout.write(HELP);
  const { files, rest } = readArguments(argv);
  const own = loadNewMember(rest, ['--file']);
  if (own.type === 'refused') return refuse(...own.problems);
  const [file, another] = files;
  if (file === undefined || file === '') return refuse('--file: name the backup (--help explains)');
  if (another !== undefined)
    return refuse(`--file: is given twice: name one backup, not ${files.join(' and ')}`);
  const { address, dataDir, replicaId } = own;
  const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
  const made = await restoreBackup({
    file,
    dataDir,
    replicaId,
    address,
    clusterId,
  });
  const { head, keys, membership, revision } = made;
  process.stdout.write(
    `restored ${amount(keys, 'keys')} as of slot ${head.slot} of cluster ${head.clusterId}, epoch ${head.epoch}, ` +
      `into ${dataDir}\nnew cluster ${clusterId}, epoch ${membership.epoch}: only replica ${replicaId}; ` +
      `its revisions start above ${revision}\nstart this replica, then add others with ${ADD}\n`,
  );
  process.stderr.write(warningsOn(own, made));
}

guardOutput();
try {
  await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`not restored: ${messageOf(error)}\n`);
  process.exitCode = 1;
}

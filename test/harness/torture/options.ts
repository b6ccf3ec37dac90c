/** The options of `npm run torture`. */
import { InvalidArgumentError } from 'commander';
import { listOf, oneOf, wholeNumber } from '../../../src/process/command-line/option-values.ts';
import { positiveNumber } from '../simulator/command/positive-number.ts';
import { parseCommandLine, scriptCommand } from '../../../src/process/command-line/program-run.ts';
import type { StrictCommand } from '../../../src/process/command-line/strict-command.ts';
import { ETCD_SHARES, type EtcdShare } from './etcd/share.ts';
import type { FollowerPlan } from './follower-paths.ts';
import type { NetworkChoice } from './network.ts';

const PROFILES = ['quick', 'matrix', 'soak', 'production', 'controls'] as const;
export type Profile = (typeof PROFILES)[number];

const ABOUT =
  'Starts a real cluster whose replicas talk through a proxy, runs clients and faults against it at the ' +
  'same time, heals all faults, and checks what the clients saw. The folder runs/NAME/TIME gets the ' +
  'history, the verdict, the logs of the replicas and report.html. runs/latest is the last run. ' +
  'To step through a run, open its trace.jsonl with "npx synod learn runs".';
const EPILOGUE = `Profiles:
  quick       3 minutes: all workloads, with faults of processes, the network and disks
  matrix      one run for each pair of a workload and faults that is not green yet
  soak        60 minutes: all workloads and all faults at once
  production  10 minutes: the cluster of synod init, with renewals, new volumes and a restore
  controls    runs that must be red, because something is broken on purpose

Exit status 0: everything is green (controls: red); 1: it is not; 2: wrong options; 4: skipped.`;

export interface TortureOptions extends FollowerPlan {
  readonly isList: boolean;
  readonly isTable: boolean;
  readonly profile: Profile | undefined;
  /** Names or numbers; `undefined`: those of the profile. */
  readonly workloads: readonly string[] | undefined;
  readonly faults: readonly string[] | undefined;
  readonly minutes: number | undefined;
  readonly seed: number;
  readonly etcd: EtcdShare;
  readonly name: string | undefined;
  readonly network: NetworkChoice;
  readonly keepsData: boolean;
  readonly jobs: number;
  readonly again: readonly string[];
}

interface Flags extends FollowerPlan, Pick<TortureOptions, 'etcd' | 'network' | 'jobs'> {
  readonly workload?: readonly string[];
  readonly fault?: readonly string[];
  readonly minutes?: number;
  readonly seed?: number;
  readonly name?: string;
  readonly keepData?: boolean;
  readonly list?: boolean;
  readonly profile?: Profile;
  readonly table?: boolean;
  readonly again?: readonly string[];
}

const MAX_MINUTES = 24 * 60;
export const MAX_SEED = 2 ** 31 - 1;
const MAX_JOBS = 16;
const REPLICAS: readonly number[] = [3, 5, 7];
/** Followers collect no quorums below 5 ms, and the checks' time limits assume at most 100. */
const ROUND_TRIP_MS = { min: 10, max: 100 };
const NETWORKS = ['auto', 'loopback', 'namespaces'] as const;
/** By profile. */
const UNUSED: Readonly<Record<string, readonly string[]>> = {
  matrix: ['name', 'round-trip-ms', 'read-lease-ms'],
  production: [
    'workload',
    'fault',
    'replicas',
    'etcd',
    'network',
    'jobs',
    'again',
    'round-trip-ms',
    'read-lease-ms',
  ],
  controls: ['workload', 'fault', 'jobs', 'again', 'round-trip-ms', 'read-lease-ms'],
};

function tortureCommand(): StrictCommand {
  const names = listOf(String);
  return scriptCommand('npm run torture --', ABOUT, EPILOGUE)
    .option(
      '--workload <list>',
      'names or numbers, or "all", which is the mix: all workloads at once, each slower (default: register,counter)',
      names,
    )
    .option(
      '--fault <list>',
      'names or numbers, "all", or "none" (default: kill,pause,partition,slow)',
      names,
    )
    .option('--minutes <M>', 'how long faults occur (default: 1)', positiveNumber(MAX_MINUTES))
    .option(
      '--seed <N>',
      'the seed of all random choices (default: a random one)',
      wholeNumber({ max: MAX_SEED }),
    )
    .option('--replicas <N>', '3, 5 or 7', oneOf(REPLICAS), 3)
    .option(
      '--round-trip-ms <N>',
      'delay all links, so that the followers of 5 or 7 replicas collect their own quorums',
      wholeNumber(ROUND_TRIP_MS),
    )
    .option(
      '--read-lease-ms <N>',
      'give all replicas but one a read lease of this length, which reads use by default',
      wholeNumber(),
    )
    .option(
      '--etcd <share>',
      'how many calls go through the etcd port, over gRPC and JSON: none, some or all',
      oneOf(ETCD_SHARES),
      'some',
    )
    .option(
      '--name <name>',
      'the name of the folder (default: made of the workloads and faults)',
      folderName,
    )
    .option(
      '--network <where>',
      'loopback, namespaces (a network namespace for each replica), or auto: namespaces if this host allows them',
      oneOf(NETWORKS),
      'auto',
    )
    .option('--keep-data', 'keep the data of the replicas even after a green run')
    .option('--list', 'list the workloads and the faults, and run nothing')
    .option('--profile <name>', 'one of those below', oneOf(PROFILES))
    .option(
      '--jobs <N>',
      'how many runs of the matrix at a time',
      wholeNumber({ max: MAX_JOBS }),
      1,
    )
    .option('--table', 'print the results of the matrix so far, and run nothing')
    .option(
      '--again <list>',
      'with the matrix: repeat runs with these faults, even if they were green',
      names,
    );
}

export function readOptions(args: readonly string[]): TortureOptions {
  const command = tortureCommand();
  const flags = parseCommandLine(command, args).opts<Flags>();
  const { again = [], etcd, jobs, list = false, network, profile, replicas, table = false } = flags;
  const unused = UNUSED[profile ?? ''] ?? ['jobs', 'again'];
  if (list) command.refuseUnused((name) => name !== 'list', 'with --list');
  if (table) command.refuseUnused((name) => !/^(table|profile)$/.test(name), 'with --table');
  const when = profile === undefined ? 'without --profile matrix' : `with --profile ${profile}`;
  command.refuseUnused((name) => unused.includes(name), when);
  if (flags.readLeaseMs !== undefined && etcd === 'all')
    command.error(
      '--read-lease-ms needs --etcd some or none, because it counts lease reads at /v1',
    );
  return {
    isList: list,
    isTable: table,
    profile,
    workloads: flags.workload,
    faults: flags.fault,
    minutes: flags.minutes,
    seed: flags.seed ?? Math.floor(Math.random() * MAX_SEED),
    replicas,
    roundTripMs: flags.roundTripMs,
    readLeaseMs: flags.readLeaseMs,
    etcd,
    name: flags.name,
    network,
    keepsData: flags.keepData === true,
    jobs,
    again,
  };
}

function folderName(text: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,63}$/i.test(text)) return text;
  throw new InvalidArgumentError('It must be 1 to 64 letters, digits or hyphens.');
}

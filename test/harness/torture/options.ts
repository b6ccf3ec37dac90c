/** The options of `npm run torture`. */
import {
  oneOf,
  readCommandLine,
  refuseUnused,
  UsageError,
  wholeNumber,
} from '../../../src/dev/command-line.ts';
import { ETCD_SHARES, type EtcdShare } from './etcd/share.ts';
import type { NetworkChoice } from './network.ts';

const PROFILES = ['quick', 'matrix', 'soak', 'controls'] as const;
export type Profile = (typeof PROFILES)[number];

export const HELP = `usage: npm run torture -- [--workload W1,W4] [--fault N1,N5] [--minutes M] [options]
       npm run torture -- --profile quick|matrix|soak|controls [options]

Starts a real cluster whose replicas talk through a proxy, runs clients and faults against it at the
same time, heals all faults, and checks what the clients saw. The folder runs/NAME/TIME gets the
history, the verdict, the logs of the replicas and report.html. runs/latest is the last run.
To step through a run, open its trace.jsonl in the page of "npx synod learn runs".

  --workload LIST  numbers or names, or "all", which is W10: all workloads at once, each slower;
                   default: W1,W4
  --fault LIST     numbers or names, "all", or "none"; default: N1,N3,N5,N8
  --minutes M      how long faults occur; default: 1
  --seed N         the seed of all random choices; default: a random one
  --replicas N     3, 5 or 7; default: 3
  --etcd SHARE     how many calls go through the etcd port, over gRPC and JSON: none, some or all;
                   default: some
  --name NAME      the name of the folder; default: made of the workloads and faults
  --network WHERE  loopback, namespaces (a network namespace for each replica), or auto: namespaces
                   if this host allows them; default: auto
  --keep-data      keep the data of the replicas even after a green run
  --list           list the workloads and the faults, and run nothing

  --profile quick     3 minutes: all workloads, with faults of processes, the network and disks
  --profile matrix    one run for each pair of a workload and faults that is not green yet
  --profile soak      60 minutes: all workloads and all faults at once
  --profile controls  runs that must be red, because something is broken on purpose
  --jobs N            how many runs of the matrix at a time; default: 1
  --table             print the results of the matrix so far, and run nothing
  --again LIST        with the matrix: repeat runs with these faults, even if they were green

Exit status 0: everything is green (controls: red); 1: it is not; 2: wrong options; 4: skipped.
`;

export interface TortureOptions {
  readonly isHelp: boolean;
  readonly isList: boolean;
  readonly isTable: boolean;
  readonly profile: Profile | undefined;
  /** Names or numbers; `undefined`: those of the profile. */
  readonly workloads: readonly string[] | undefined;
  readonly faults: readonly string[] | undefined;
  readonly minutes: number | undefined;
  readonly seed: number;
  readonly replicas: number;
  readonly etcd: EtcdShare;
  readonly name: string | undefined;
  readonly network: NetworkChoice;
  readonly keepsData: boolean;
  readonly jobs: number;
  readonly again: readonly string[];
}

const MAX_MINUTES = 24 * 60;
export const MAX_SEED = 2 ** 31 - 1;
const MAX_JOBS = 16;
const REPLICAS: readonly number[] = [3, 5, 7];
const NETWORKS = ['auto', 'loopback', 'namespaces'] as const;
/** By profile. */
const UNUSED: Readonly<Record<string, readonly string[]>> = {
  matrix: ['name'],
  controls: ['workload', 'fault', 'jobs', 'again'],
};

export function readOptions(args: readonly string[]): TortureOptions {
  const { given, values } = parse(args);
  const unused = UNUSED[values.profile ?? ''] ?? ['jobs', 'again'];
  if (values.list) refuseUnused(given, (name) => name !== 'list', 'with --list');
  if (values.table) refuseUnused(given, (name) => !/^(table|profile)$/.test(name), 'with --table');
  const when =
    values.profile === undefined ? 'without --profile matrix' : `with --profile ${values.profile}`;
  refuseUnused(given, (name) => unused.includes(name), when);
  return {
    isHelp: values.help,
    isList: values.list,
    isTable: values.table,
    profile:
      values.profile === undefined ? undefined : oneOf('--profile', values.profile, PROFILES),
    workloads: listOf(values.workload),
    faults: listOf(values.fault),
    minutes: values.minutes === undefined ? undefined : minutesOf(values.minutes),
    seed:
      values.seed === undefined
        ? Math.floor(Math.random() * MAX_SEED)
        : wholeNumber('--seed', values.seed, { max: MAX_SEED }),
    replicas: replicasOf(values.replicas),
    etcd: oneOf('--etcd', values.etcd, ETCD_SHARES),
    name: values.name === undefined ? undefined : nameOf(values.name),
    network: oneOf('--network', values.network, NETWORKS),
    keepsData: values['keep-data'],
    jobs: wholeNumber('--jobs', values.jobs, { max: MAX_JOBS }),
    again: listOf(values.again) ?? [],
  };
}

function parse(args: readonly string[]) {
  return readCommandLine({
    args: [...args],
    options: {
      help: { type: 'boolean', short: 'h', default: false },
      list: { type: 'boolean', default: false },
      table: { type: 'boolean', default: false },
      profile: { type: 'string' },
      workload: { type: 'string' },
      fault: { type: 'string' },
      minutes: { type: 'string' },
      seed: { type: 'string' },
      replicas: { type: 'string', default: '3' },
      etcd: { type: 'string', default: 'some' },
      name: { type: 'string' },
      network: { type: 'string', default: 'auto' },
      'keep-data': { type: 'boolean', default: false },
      jobs: { type: 'string', default: '1' },
      again: { type: 'string' },
    },
  });
}

function listOf(text: string | undefined): readonly string[] | undefined {
  return text?.split(',').map((name) => name.trim());
}

function minutesOf(text: string): number {
  const minutes = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && minutes > 0 && minutes <= MAX_MINUTES) return minutes;
  throw new UsageError(
    `--minutes: must be a number above 0, at most ${MAX_MINUTES}, not "${text}"`,
  );
}

function replicasOf(text: string): number {
  const found = REPLICAS.find((number) => String(number) === text);
  if (found !== undefined) return found;
  throw new UsageError(`--replicas: must be one of ${REPLICAS.join(', ')}, not "${text}"`);
}

function nameOf(text: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,63}$/i.test(text)) return text;
  throw new UsageError(`--name: must be 1 to 64 letters, digits or hyphens, not "${text}"`);
}

/**
 * Has the cluster expect backups at a destination from the first attempt on, so that it also raises
 * the alarm for one that never works. A restore or an upgrade can come at any time, so it asks again.
 */
import type { Client } from '../client/client.ts';
import type { CallOptions } from '../client/requests.ts';
import type { ClusterStatus } from '../client/routes/cluster.ts';
import { messageOf } from '../runtime/errors.ts';
import { isLasting } from './archive-loop.ts';
import { BackupError } from './backup-error.ts';
import type { Machine } from './machine.ts';
import type { Reporter } from './reporter.ts';

interface Watched extends Pick<ClusterStatus, 'clusterId'> {
  readonly backupDestinations?: readonly { readonly name: string }[];
}

export interface WatchOptions {
  readonly client: {
    readonly cluster: { status(call: CallOptions): Promise<Watched> };
    readonly maintenance: Pick<Client['maintenance'], 'expectBackups' | 'retireDestination'>;
  };
  readonly name: string;
  /** The name of earlier attempts at the same destination. It is retired. */
  readonly formerName?: string | undefined;
  /** `undefined` if the schedule's options were refused. A known destination then keeps its own. */
  readonly everyMs: number | undefined;
  /** An archive ends with its cluster, so a restored one must not come to expect it. */
  readonly isArchive: boolean;
  readonly machine: Pick<Machine, 'sleep'>;
  readonly reporter: Pick<Reporter, 'note'>;
}

/** Time for an archive's writer to find out that the archive is another cluster's. */
const OPENING_MS = 5_000;
const AGAIN_MS = 30_000;
/** The interval of a refused schedule. It is short, because no backup is under way. */
const REFUSED_MS = 30_000;
/** Short, because a command that has failed waits for it. */
const CALL_MS = 3_000;

export async function whileWatched(
  options: WatchOptions,
  work: () => Promise<void>,
): Promise<void> {
  const watch = new DestinationWatch(options);
  const ended = new AbortController();
  void watch.keepAnnouncing(ended.signal);
  try {
    await work().finally(() => ended.abort());
  } catch (error) {
    const isForeign = error instanceof BackupError && error.problem === 'other-cluster';
    if (!isForeign && (await watch.announce())) {
      options.reporter.note(
        `The cluster expects backups at ${options.name}, and warns until one succeeds or you run "synod backup retire".`,
      );
    }
    throw error;
  }
}

class DestinationWatch {
  readonly #options: WatchOptions;
  #clusterId: string | null | undefined;
  #hasAnnounced = false;
  #hasWarned = false;

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  async keepAnnouncing(signal: AbortSignal): Promise<void> {
    const { isArchive, machine } = this.#options;
    if (isArchive) await machine.sleep(OPENING_MS, signal);
    while (!signal.aborted) {
      await this.announce(signal);
      await machine.sleep(AGAIN_MS, signal);
    }
  }

  /** Resolves to whether the cluster is known to watch the destination. Never rejects. */
  async announce(signal?: AbortSignal): Promise<boolean> {
    const { client, everyMs, formerName, isArchive, name, reporter } = this.#options;
    const call = { timeoutMs: CALL_MS, signal };
    try {
      const { backupDestinations = [], clusterId } = await client.cluster.status(call);
      this.#clusterId ??= clusterId;
      if (isArchive && clusterId !== this.#clusterId) return false;
      const names = new Set(backupDestinations.map((one) => one.name));
      if (!this.#hasAnnounced && formerName !== undefined && names.has(formerName))
        await client.maintenance.retireDestination(formerName, call);
      if (!names.has(name) || (!this.#hasAnnounced && everyMs !== undefined))
        await client.maintenance.expectBackups(name, { everyMs: everyMs ?? REFUSED_MS, ...call });
      this.#hasAnnounced = true;
      return true;
    } catch (error) {
      // An outage of the cluster also fails the backups, which say so.
      if (this.#hasWarned || signal?.aborted === true || !isLasting(error)) return false;
      this.#hasWarned = true;
      reporter.note(`Warning: the cluster does not watch ${name}: ${messageOf(error)}`);
      return false;
    }
  }
}

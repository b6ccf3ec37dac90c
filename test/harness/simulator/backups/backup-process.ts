/** One `synod backup` process: its machine, and its connections to the cluster and the destination. */
import { readBackupLog } from '../../../../src/api/backup-log.ts';
import { BackupAge } from '../../../../src/monitoring/reports/backup-age.ts';
import { BackupError } from '../../../../src/backup/backup-error.ts';
import type { Feed, GoodBackup } from '../../../../src/backup/cluster-feed.ts';
import type { WatchOptions } from '../../../../src/backup/destination-watch.ts';
import type { Machine } from '../../../../src/backup/machine.ts';
import { StoreError } from '../../../../src/backup/stores/object-store.ts';
import type { Host } from '../../../../src/host/host.ts';
import type { RecordBackup } from '../../../../src/kv/last-backup.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import { decodeLogFile } from '../../../../src/storage/log/log-file.ts';
import type { ByteStream } from '../../../../src/recovery/backup-streams.ts';
import { readAll } from './taken-backup.ts';
import { violate } from '../ghost/invariant.ts';
import type { Random } from '../random.ts';
import type { AsyncTime } from './async-time.ts';
import { type BackedUpCluster, EPOCH_MS } from './backed-up-cluster.ts';
import type { Carrier } from './destination.ts';

/** The process's timers run this many times as fast as the cluster's, to keep worlds short. */
export const SPEED = 20;
const DEADLINE_MS = 500;
const ATTEMPTS = 6;

const AGES = new WeakMap<Host, BackupAge>();

/** What a replica says of its destinations. Their dates are by the fast clock of the processes. */
export function destinationsAt(host: Host, time: AsyncTime): BackupAge['destinations'] {
  const age = AGES.get(host) ?? new BackupAge(host, () => SPEED * time.nowMs());
  AGES.set(host, age);
  return age.destinations;
}

/** What is wrong at the moment on the machine of a process, or on its connections. */
export class Troubles {
  skewMs = 0;
  /** The only replica that it can reach. */
  only: number | undefined;
  /** How much of the log fits into one response. */
  logBytes = 1_000_000;
  storeMs = 4;
  /** The share of requests to the destination that are lost, and of responses. */
  storeLoss = 0;
}

export interface Surroundings {
  readonly time: AsyncTime;
  readonly random: Random;
  readonly cluster: BackedUpCluster;
  readonly troubles: Troubles;
}

export class BackupProcess {
  isAlive = true;
  pausedUntilMs = 0;
  readonly #world: Surroundings;

  constructor(world: Surroundings) {
    this.#world = world;
  }

  readonly machine: Machine = {
    nowMs: () => Math.floor(SPEED * this.#world.time.nowMs()),
    wallMs: () => EPOCH_MS + this.#world.time.nowMs() + this.#world.troubles.skewMs,
    sleep: (ms) => this.#resumeAfter(ms / SPEED),
    gzip: (bytes) => bytes,
  };

  /** A request that is under way takes effect even if its process has died. */
  readonly carry: Carrier = async (request) => {
    const { random, time, troubles } = this.#world;
    const mayBeLost = (): void => {
      if (random.chance(troubles.storeLoss)) throw new StoreError('unavailable', 'no response');
    };
    await time.sleep(random.between(0, troubles.storeMs));
    try {
      mayBeLost();
      const result = request();
      mayBeLost();
      return result;
    } finally {
      await this.#resumeAfter(random.between(0, troubles.storeMs));
    }
  };

  feed(onReport: (backup: GoodBackup) => void): Feed {
    return {
      position: async () =>
        ((await this.#log(Infinity)) ?? violate('a position needs no log', '')).head,
      log: (from) => this.#log(from),
      snapshot: () => this.snapshot(),
      learnMembers: async () => undefined,
      record: async (backup) => {
        onReport(backup);
        await this.recordGood(backup);
      },
    };
  }

  async recordGood({ ageMs, destination: name, everyMs }: Omit<GoodBackup, 'clusterId'>) {
    const wallMs = this.machine.nowMs() - ageMs;
    if (name === undefined) await this.#record({ wallMs: 1, everyMs });
    else await this.#record({ wallMs, everyMs, destination: { name, event: 'good' } });
  }

  readonly client: WatchOptions['client'] = {
    cluster: {
      status: () =>
        this.#call((host, done) => {
          const { clusterId = null } = host.status();
          done({ clusterId, backupDestinations: destinationsAt(host, this.#world.time) });
        }),
    },
    maintenance: {
      expectBackups: (name, { everyMs }) => {
        const wallMs = this.machine.nowMs();
        return this.#record({ wallMs, everyMs, destination: { name, event: 'expected' } });
      },
      retireDestination: () => violate('a destination without a former name retires none', ''),
    },
  };

  /** The report of an unnamed destination may be lost, since no check reads it. */
  #record(fields: Omit<RecordBackup, 'type'>): Promise<{ revision: number }> {
    return this.#call((host, done) =>
      host.write({ type: 'recordBackup', ...fields }, { deadlineMs: DEADLINE_MS }, ({ type }) =>
        done(type === 'applied' || !fields.destination ? { revision: 0 } : undefined),
      ),
    );
  }

  async *snapshot(): ByteStream {
    const pieces = await this.#call<readonly Buffer[]>((host, done) => {
      host.backup({ deadlineMs: DEADLINE_MS }, (outcome) => {
        if (outcome.type === 'backup') readAll(outcome.backup, [], done);
        else done(undefined);
      });
    });
    for (const piece of pieces) {
      yield piece;
      await this.#resumeAfter(this.#world.random.pick([1, 1, 150]));
    }
  }

  async #log(from: Slot): ReturnType<Feed['log']> {
    const file = await this.#call<Buffer | 'compacted'>((replica, done) => {
      replica.leaderClock(DEADLINE_MS, (clock) => {
        const { store } = replica;
        if (clock === undefined || store === undefined) return done(undefined);
        const readLog: Parameters<typeof readBackupLog>[0]['readLog'] = (range, take) =>
          replica.logEntries(range, (result) => {
            if (result.type === 'entries') take(result.entries);
            else done(result.type === 'compacted' ? result.type : undefined);
          });
        readBackupLog(
          { replica, store, clock, from, maxBytes: this.#world.troubles.logBytes, readLog },
          done,
        );
      });
    });
    return file === 'compacted' ? undefined : decodeLogFile(file);
  }

  /** Like the client library, it tries again without telling its caller. */
  async #call<Result>(
    request: (host: Host, done: (result?: Result) => void) => void,
  ): Promise<Result> {
    const { cluster, random, time, troubles } = this.#world;
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const { host } = random.pick(
        cluster.replicas.filter(({ id }) => id === (troubles.only ?? id)),
      );
      const response = time.wait<Result | undefined>((done) =>
        host ? time.guard(() => request(host, done)) : done(undefined),
      );
      const result = await Promise.race([response, time.sleep(DEADLINE_MS)]);
      await this.#resumeAfter(result === undefined ? 200 : random.between(0, 10));
      if (result !== undefined) return result;
    }
    throw new BackupError('interrupted', 'no replica has answered');
  }

  /** Never resolves once the process has died. */
  async #resumeAfter(ms: number): Promise<void> {
    const { time } = this.#world;
    await time.sleep(ms);
    if (time.nowMs() < this.pausedUntilMs) await time.sleep(this.pausedUntilMs - time.nowMs());
    if (!this.isAlive) await time.wait(() => undefined);
  }
}

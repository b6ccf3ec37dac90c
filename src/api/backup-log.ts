/** Reads the chosen slots that an archive needs, as a log file (storage/log/log-file.ts). */
import type { ReplicaApi } from '../host/api.ts';
import type { LogEntry, LogRange } from '../replica/log/log-entries.ts';
import type { LeaderClock } from '../replica/reads/leader-clock.ts';
import { type Command, commandBytes, type Slot } from '../paxos/command.ts';
import { wallMsOf } from '../applier/applier.ts';
import { encodeLogFile } from '../storage/log/log-file.ts';
import type { StoreReader } from '../storage/state/state.ts';

export interface BackupLogRequest {
  readonly replica: Pick<ReplicaApi, 'store' | 'status'>;
  readonly clock: LeaderClock;
  readonly store: StoreReader;
  /** Infinity asks only for the newest slot. */
  readonly from: Slot;
  readonly maxBytes: number;
  /** Ends the request by itself if the log cannot be read. */
  readonly readLog: (range: LogRange, done: (entries: readonly LogEntry[]) => void) => void;
}

/** Memory overhead per log slot. Counting it bounds the number of tiny commands in a response. */
const SLOT_BYTES = 256;

/** Calls `done` without a file if this replica cannot read the first slot at the moment. */
export function readBackupLog(
  request: BackupLogRequest,
  done: (file: Buffer | undefined) => void,
): void {
  const { clock, from, replica, store } = request;
  const { appliedUpTo, hash, lineage, revision } = store;
  const { clusterId = '', level } = replica.status();
  const first = Math.min(from, appliedUpTo + 1);
  readCommands(request, first, appliedUpTo, (commands) => {
    if (commands.length === 0 && first <= appliedUpTo) return done(undefined);
    const last = first + commands.length - 1;
    const writtenMs = commands.map(wallMsOf).findLast((ms) => ms > 0);
    const end =
      last === appliedUpTo
        ? { wallMs: Math.max(clock.wallMs, writtenMs ?? 0), state: { revision, hash } }
        : { wallMs: writtenMs ?? clock.wallMs };
    const head = { clusterId, first, last, ...end, clock, runs: lineage?.runs };
    done(encodeLogFile({ head, commands }, level));
  });
}

function readCommands(
  request: BackupLogRequest,
  first: Slot,
  to: Slot,
  done: (commands: readonly Command[]) => void,
): void {
  const commands: Command[] = [];
  let { maxBytes } = request;
  const readMore = (): void => {
    const from = first + commands.length;
    if (from > to || maxBytes <= 0) return done(commands);
    request.readLog({ from, to, maxBytes }, (entries) => {
      for (const { command, slot, state } of entries) {
        if (slot !== first + commands.length || state === 'accepted') break;
        commands.push(command);
        maxBytes -= SLOT_BYTES + commandBytes(command);
      }
      if (first + commands.length > from) readMore();
      else done(commands);
    });
  };
  readMore();
}

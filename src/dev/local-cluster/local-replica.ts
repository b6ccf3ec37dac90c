/** A replica that the launcher runs: its process id and its log are in the cluster's folder. */
import { rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { ExitStatus } from '../processes/child.ts';
import { type ProcessEnd, ReplicaProcess } from '../processes/replica-process.ts';
import { appendLog, fileOf, planOf, type ReplicaAddress } from './data-folder.ts';

export const REPLICA_MAIN = fileURLToPath(new URL('../../main.js', import.meta.url));
/** How long to wait for a replica to stop: slightly more than its own shutdown deadline. */
const STOP_MS = 12_000;
const BACK_OFF = { minMs: 1_000, maxMs: 30_000 };

export interface ReplicaEvents {
  onLogLine(id: number, line: string): void;
  /** Reports an event for a replica. `text` is printed after the replica's name. */
  onEvent(id: number, text: string): void;
}

export class LocalReplica extends ReplicaProcess {
  readonly #pidFile: string;
  readonly #events: ReplicaEvents;

  /** `flags` and the environment were already validated by shared-settings.ts. */
  constructor(
    folder: string,
    address: ReplicaAddress,
    events: ReplicaEvents,
    flags: readonly string[],
  ) {
    const { id } = address;
    const plan = planOf(folder, address);
    const node = [process.execPath, '--disable-proto=delete', REPLICA_MAIN];
    super(plan, [...node, '--config', plan.configFile, ...flags], {
      detached: true,
      backOff: BACK_OFF,
      inheritedSettings: /^SYNOD_/,
      onLogLine: (line) => {
        events.onLogLine(id, line);
        tryToWrite(id, events, () => appendLog(folder, id, line));
      },
    });
    this.#pidFile = fileOf(folder, id, 'pid');
    this.#events = events;
  }

  override start(): void {
    super.start();
    const { pid } = this.child;
    if (pid === 0) return;
    tryToWrite(this.id, this.#events, () => writeFileSync(this.#pidFile, `${pid}\n`));
  }

  override stop(killAfterMs = STOP_MS): Promise<ExitStatus | undefined> {
    return super.stop(killAfterMs);
  }

  protected override onEnd({ status, isRequested, restartMs }: ProcessEnd): void {
    rmSync(this.#pidFile, { force: true });
    const how = typeof status === 'number' ? `status ${status}` : status;
    const restart = restartMs === undefined ? '' : `; restarting in ${restartMs / 1_000} s`;
    const text = isRequested ? 'ended' : 'ended unexpectedly';
    this.#events.onEvent(this.id, `${text} (${how})${restart}`);
  }
}

/** Reports a failed file write instead of throwing, so that the launcher survives a full disk. */
function tryToWrite(id: number, events: ReplicaEvents, write: () => void): void {
  try {
    write();
  } catch (error) {
    events.onEvent(id, `runs, but the launcher cannot write its files: ${String(error)}`);
  }
}

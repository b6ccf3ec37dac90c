/**
 * Injects clock and disk faults into one replica, by restarting it under a shim library that
 * intercepts its system calls (src/dev/shim). If the shim cannot be compiled, a full disk is
 * simulated by raising the replica's free-space watermarks.
 */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { unreachable } from '../../runtime/assert.ts';
import { flipSomeBits } from '../faults/corruption.ts';
import { shimMissing } from '../shim/build.ts';
import { Shim } from '../shim/shim.ts';
import { FULL_BELOW_BYTES } from './containers.ts';
import type { Harm } from './control.ts';
import type { LocalReplica } from './local-replica.ts';

const WATERMARKS = {
  SYNOD_LIMITS_DISK_SOFT_BYTES: FULL_BELOW_BYTES,
  SYNOD_LIMITS_DISK_HARD_BYTES: FULL_BELOW_BYTES,
};

type ClockHarm = Extract<Harm, { type: 'offset' | 'rate' }>;

export class ReplicaHarm {
  readonly #replica: LocalReplica;
  readonly #shimFolder: string;
  #shim: Shim | undefined;
  /** Descriptions of the replica's active faults. */
  readonly #active = new Map<'offset' | 'rate' | 'disk', string>();

  constructor(replica: LocalReplica, folder: string) {
    this.#replica = replica;
    this.#shimFolder = path.join(folder, `shim-${replica.id}`);
  }

  get words(): readonly string[] {
    return [...this.#active.values()];
  }

  /** Injects a fault and describes it. Throws, changing nothing, if that is not possible. */
  async inflict(harm: Harm): Promise<string> {
    const { id, state } = this.#replica;
    if (state !== 'running') throw new Error(`replica ${id} is not running: ${state}`);
    switch (harm.type) {
      case 'offset':
      case 'rate':
        return this.#changeClock(harm);
      case 'fullDisk':
        return this.#fillDisk();
      case 'corrupt':
        return this.#corrupt();
      default:
        return unreachable(harm);
    }
  }

  /**
   * Clears all clock and disk faults by stopping the replica, which next starts without the shim.
   * Returns a description, or `undefined` if there was nothing to clear.
   */
  async undo(): Promise<string | undefined> {
    if (this.#shim === undefined && this.#active.size === 0) return undefined;
    const words = this.words.join(', ') || 'the shim';
    await this.#replica.stop();
    this.#replica.environment = {};
    this.#shim?.close();
    this.#shim = undefined;
    this.#active.clear();
    rmSync(this.#shimFolder, { recursive: true, force: true });
    return `replica ${this.#replica.id} was stopped to end this: ${words}`;
  }

  async #changeClock(harm: ClockHarm): Promise<string> {
    const missing = await shimMissing();
    if (missing !== undefined) {
      throw new Error(`the clock of a replica cannot be changed here: ${missing}`);
    }
    const restarted = await this.#startUnderShim();
    const words = this.#setClocks(harm);
    if (words !== undefined) this.#active.set(harm.type, words);
    return `replica ${this.#replica.id}: ${words ?? 'its clocks are right'}${restarted}`;
  }

  /**
   * Sets the clock offset or rate, keeping the other, and returns a description. An offset of 0 or
   * a rate of 1 resets both, and returns `undefined`.
   */
  #setClocks(harm: ClockHarm): string | undefined {
    const clocks = this.#shim?.clocks;
    if (harm.type === 'rate') {
      clocks?.rate('wall', harm.rate);
      clocks?.rate('monotonic', harm.rate);
      if (harm.rate !== 1) return `its clocks run at ${harm.rate} times their normal speed`;
    } else {
      clocks?.step('wall', harm.ms - clocks.errorMs('wall'));
      const amount = `${Math.abs(harm.ms)} ms`;
      if (harm.ms !== 0) return `its wall clock is ${amount} ${harm.ms < 0 ? 'behind' : 'ahead'}`;
    }
    clocks?.honest();
    this.#active.delete('offset');
    this.#active.delete('rate');
    return undefined;
  }

  async #fillDisk(): Promise<string> {
    const { id } = this.#replica;
    const missing = await shimMissing();
    if (missing !== undefined) {
      this.#replica.environment = { ...this.#replica.environment, ...WATERMARKS };
      await this.#restart();
      this.#active.set('disk', 'its disk counts as full');
      return `replica ${id} was restarted with diskHardBytes above the size of its disk, which counts as full now (${missing})`;
    }
    const restarted = await this.#startUnderShim();
    if (!this.#active.has('disk')) {
      this.#shim?.add({ on: ['write'], action: { type: 'error', code: 'ENOSPC' } });
    }
    this.#active.set('disk', 'its disk is full');
    return `replica ${id}: each write to its files fails as on a full disk (ENOSPC)${restarted}`;
  }

  async #corrupt(): Promise<string> {
    const { id, plan } = this.#replica;
    await this.#replica.stop();
    try {
      const what = flipSomeBits(plan.directory);
      // The files were modified outside the shim, so reset its tracking of unsynced writes.
      this.#shim?.forget();
      return `replica ${id} was stopped, damaged and started: ${what}`;
    } finally {
      this.#replica.start();
    }
  }

  /** Restarts the replica under the shim if needed. Returns a note about the restart, or ''. */
  async #startUnderShim(): Promise<string> {
    if (this.#shim !== undefined) return '';
    rmSync(this.#shimFolder, { recursive: true, force: true });
    const shim = new Shim(this.#shimFolder, this.#replica.plan.directory);
    this.#replica.environment = shim.environment();
    this.#shim = shim;
    await this.#restart();
    return '; it was restarted for this under src/dev/shim';
  }

  async #restart(): Promise<void> {
    await this.#replica.stop();
    this.#replica.start();
  }
}

/**
 * Controls the clocks seen by a process running under the fault injection shim. Each adjustment
 * starts from the clock's current reading.
 */
import { CLOCK_AT, CLOCK_SETTING_BYTES, CLOCK_SETTINGS } from './layout.ts';

export type ClockName = 'wall' | 'monotonic';

interface ClockError {
  readonly offsetNs: bigint;
  /** When this offset and drift rate took effect, by the machine's real monotonic clock. */
  readonly sinceNs: bigint;
  /** The clock's drift rate in parts per billion; positive if it runs fast. */
  readonly excess: bigint;
}

const NS_PER_MS = 1_000_000n;
const WHOLE = 1_000_000_000n;
const HONEST: ClockError = { offsetNs: 0n, sinceNs: 0n, excess: 0n };
const CLOCKS = ['wall', 'monotonic'] as const;
const CLOCK_BYTES = 24;
const INDEX_BYTES = 8;

/** Reads and writes the shim's control file. */
export interface Control {
  read(bytes: number, at: number): Buffer;
  write(bytes: Buffer, at: number): void;
}

export class ShimClocks {
  readonly #control: Control;

  constructor(control: Control) {
    this.#control = control;
  }

  /** Steps a clock forward by `ms`. Only the wall clock accepts a negative step. */
  step(name: ClockName, ms: number): void {
    if (name === 'monotonic' && ms < 0) throw new Error('a monotonic clock never goes back');
    const now = this.#now(name);
    const offsetNs = now.offsetNs + BigInt(Math.round(ms)) * NS_PER_MS;
    this.#set(name, { ...now, offsetNs });
  }

  /** Sets a clock's rate, where 1 is normal speed. The clock continues from its current time. */
  rate(name: ClockName, rate: number): void {
    this.#set(name, { ...this.#now(name), excess: BigInt(Math.round((rate - 1) * Number(WHOLE))) });
  }

  /** A clock's current offset from the real time, in ms. */
  errorMs(name: ClockName): number {
    return Number(this.#now(name).offsetNs / NS_PER_MS);
  }

  /**
   * Resets the wall clock to real time. The monotonic clock stops drifting but keeps its offset.
   */
  honest(): void {
    this.#set('wall', HONEST);
    this.rate('monotonic', 1);
  }

  /**
   * Resets the wall and monotonic clocks to real time. Allowed only while no process uses them,
   * since the monotonic clock could jump backwards.
   */
  reset(): void {
    this.#control.write(Buffer.alloc(INDEX_BYTES), CLOCK_AT);
  }

  #now(name: ClockName): ClockError {
    const { offsetNs, sinceNs, excess } = this.#read()[name];
    const now = process.hrtime.bigint();
    return { offsetNs: offsetNs + ((now - sinceNs) * excess) / WHOLE, sinceNs: now, excess };
  }

  #index(): bigint {
    return this.#control.read(INDEX_BYTES, CLOCK_AT).readBigUInt64LE();
  }

  #read(): Record<ClockName, ClockError> {
    const index = this.#index();
    if (index === 0n) return { wall: HONEST, monotonic: HONEST };
    const setting = this.#control.read(CLOCK_SETTING_BYTES, settingOffset(index));
    const decode = (at: number): ClockError => ({
      offsetNs: setting.readBigInt64LE(at),
      sinceNs: setting.readBigInt64LE(at + 8),
      excess: setting.readBigInt64LE(at + 16),
    });
    return { wall: decode(0), monotonic: decode(CLOCK_BYTES) };
  }

  #set(name: ClockName, error: ClockError): void {
    const clocks = { ...this.#read(), [name]: error };
    const setting = Buffer.alloc(CLOCK_SETTING_BYTES);
    for (const [at, clock] of CLOCKS.entries()) {
      const { offsetNs, sinceNs, excess } = clocks[clock];
      setting.writeBigInt64LE(offsetNs, at * CLOCK_BYTES);
      setting.writeBigInt64LE(sinceNs, at * CLOCK_BYTES + 8);
      setting.writeBigInt64LE(excess, at * CLOCK_BYTES + 16);
    }
    const next = this.#index() + 1n;
    this.#control.write(setting, settingOffset(next));
    const index = Buffer.alloc(INDEX_BYTES);
    index.writeBigUInt64LE(next);
    this.#control.write(index, CLOCK_AT);
  }
}

/** Clock settings rotate through a ring buffer, so none is overwritten while it is being read. */
function settingOffset(index: bigint): number {
  return CLOCK_AT + (1 + (Number(index) % CLOCK_SETTINGS)) * CLOCK_SETTING_BYTES;
}

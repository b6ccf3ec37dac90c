/** Binary encoding of leases' timers: for each, its lease, time and renewals as 8-byte floats. */
import type { LeaseTimers, Timer } from '../../kv/leases/lease-timers.ts';
import { UINT64_BYTES } from '../database/bytes.ts';

const TIMER_BYTES = 3 * UINT64_BYTES;

export function encodeTimers(timers: readonly Timer[]): Buffer {
  const bytes = Buffer.allocUnsafe(timers.length * TIMER_BYTES);
  let at = 0;
  for (const { lease, renewals, untilMs } of timers) {
    at = bytes.writeDoubleBE(untilMs, bytes.writeDoubleBE(lease, at));
    at = bytes.writeDoubleBE(renewals, at);
  }
  return bytes;
}

/** Adds the encoded timers to a table. The caller has verified their checksum. */
export function withEncoded(table: LeaseTimers, bytes: Buffer): LeaseTimers {
  let timers = table;
  for (let at = 0; at + TIMER_BYTES <= bytes.length; at += TIMER_BYTES) {
    timers = timers.with({
      lease: bytes.readDoubleBE(at),
      untilMs: bytes.readDoubleBE(at + UINT64_BYTES),
      renewals: bytes.readDoubleBE(at + 2 * UINT64_BYTES),
    });
  }
  return timers;
}

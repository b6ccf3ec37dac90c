/** Messages can be lost (PMS 2.1), so a leader repeats each `accept` until it has its votes. */
import { commandBytes, type Slot } from '../command.ts';
import type { InFlight, Leader } from '../core-state.ts';
import { acceptOf, isSettled } from '../phase2.ts';
import { peersOf, sendNow, type StepContext } from '../step-context.ts';
import { retransmitTicksOf } from './timeouts.ts';

/** Maximum slots retransmitted per tick. */
const RETRANSMIT_SLOTS = 4;

/**
 * Assumed throughput of a slow network or disk, in bytes per tick. It extends the retransmission
 * timeout of a large command, since resending too early would only delay it further.
 */
const BYTES_PER_TICK = 64 * 1024;

/** The lower throughput assumed once a command was resent, so retries do not clog a slow link. */
const SLOW_BYTES_PER_TICK = 4 * 1024;

/** Sends the same command again for slots that still need votes. Lost messages are normal. */
export function retransmit(context: StepContext, role: Leader): void {
  let budget = RETRANSMIT_SLOTS;
  let timeoutTicks = retransmitTicksOf(context.core);
  for (const [slot, entry] of role.inFlight) {
    entry.ticks += 1;
    if (isSettled(context, role, slot)) continue;
    const bytesPerTick = entry.wasRepeated ? SLOW_BYTES_PER_TICK : BYTES_PER_TICK;
    timeoutTicks += Math.floor(commandBytes(entry.command) / bytesPerTick);
    if (budget === 0 || entry.ticks < timeoutTicks) continue;
    entry.ticks = 0;
    entry.wasRepeated = true;
    budget -= 1;
    repeatAccept(context, role, slot, entry);
  }
}

/** Asks those that have not voted. A chosen slot only lacks the votes of lease holders. */
function repeatAccept(context: StepContext, role: Leader, slot: Slot, entry: InFlight): void {
  const message = acceptOf(context, role, slot, entry);
  for (const peer of entry.chosen ? (message.holders ?? []) : peersOf(context.core)) {
    if (!entry.votes.has(peer)) sendNow(context, peer, message);
  }
}

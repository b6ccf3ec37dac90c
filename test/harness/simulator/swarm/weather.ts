/**
 * The faults of a swarm world come in storms, with calm in between. In the calm, the cluster is held
 * to L6: once it has committed after the last fault, it keeps committing, whatever it does by itself
 * and whichever orders it accepts. All bounds count from the end of the last fault.
 */
import type { Faults } from '../faults/faults.ts';
import { violate } from '../ghost/invariant.ts';
import { LivenessBounds, MAX_TIMEOUTS } from '../liveness/bounds.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import { leaseMsOf } from '../plan/special-worlds.ts';
import { idsOf, isLeading, reasonsOf } from '../replica/replica-status.ts';

const POLL_MS = 20;
const PULSE_MS = 500;
/** Besides two election timeouts, a leader may take this long to notice that a peer is gone. */
const NOTICE_MS = 2_000;
/** For the steps of a rejoin or a promotion, whose intervals do not depend on the settings. */
const STEPS_MS = 10_000;

/** Ends a world whose settings let no leader last, where another would violate liveness. */
export class Unworkable extends Error {}

export class Weather {
  readonly #world: HealedWorld;
  readonly #faults: Faults;
  readonly bounds: LivenessBounds;
  /** The end of the last fault, which is in the future during a storm. */
  #faultMs = 0;
  /** When the last committed write was sent. */
  #committedMs = -Infinity;
  #isOver = false;

  constructor(world: HealedWorld, faults: Faults) {
    this.#world = world;
    this.#faults = faults;
    this.bounds = new LivenessBounds(world.plan);
  }

  /** After this time, the replicas know of a fault, and have finished what they began without. */
  get noticeMs(): number {
    return NOTICE_MS + 2 * this.bounds.timeoutMs;
  }

  get isStormy(): boolean {
    return !this.#faults.isPaused;
  }

  get #hasCommitted(): boolean {
    return this.#committedMs > this.#faultMs + this.noticeMs;
  }

  start(): void {
    this.heal();
    this.#pulse();
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Lets the random faults strike for this long, beside whatever the operator does meanwhile. */
  storm(forMs: number): void {
    const { network, record, replicas, time } = this.#world;
    record('phase', `a storm of ${Math.round(forMs)} ms`);
    this.#faults.isPaused = false;
    this.#faultMs = time.nowMs() + forMs;
    network.disturb();
    for (const { disk } of replicas) disk.isCalm = false;
    time.after(forMs, () => this.heal());
  }

  /** Call it for each fault outside of a storm. */
  noteFault(): void {
    this.#faultMs = Math.max(this.#faultMs, this.#world.time.nowMs());
  }

  heal(): void {
    const { network, partitions, record, replicas } = this.#world;
    record('phase', 'all heal');
    this.#faults.isPaused = true;
    this.noteFault();
    partitions.mend();
    network.calm(idsOf(replicas));
    for (const replica of replicas) replica.heal();
  }

  wait(ms: number): void {
    const { runWhile, time } = this.#world;
    let isDue = false;
    time.after(ms, () => (isDue = true));
    runWhile(() => !isDue);
  }

  /** Runs the world until `isDone`, which `rule` demands within T_bound of calm. */
  until(rule: string, isDone: () => boolean, detail = (): string => ''): void {
    const { ghost, replicas, time } = this.#world;
    const { bounds } = this;
    const recoveryMs = bounds.canSettle ? bounds.recoveryMs(ghost.chosen.size) : 0;
    const endMs = Math.max(time.nowMs(), this.#faultMs) + recoveryMs + STEPS_MS;
    while (!isDone()) {
      if (time.nowMs() > endMs) {
        if (!bounds.canSettle) throw new Unworkable();
        violate(rule, `${detail()} ${reasonsOf(replicas)}`.trim());
      }
      this.wait(POLL_MS);
    }
  }

  /** Before the next fault excuses the cluster, it has to show that it still commits. */
  awaitCommit(): void {
    const sinceMs = this.#world.time.nowMs();
    if (!this.#hasCommitted) return;
    this.until('L6: a cluster does not stop itself', () => this.#committedMs >= sinceMs);
  }

  #pulse(): void {
    if (this.#isOver) return;
    const { clients, plan, replicas, time } = this.#world;
    const nowMs = time.nowMs();
    const boundMs = MAX_TIMEOUTS * this.bounds.timeoutMs + 2 * leaseMsOf(plan) + STEPS_MS;
    if (this.bounds.canSettle && this.#hasCommitted && nowMs > this.#committedMs + boundMs)
      violate('L6: a cluster does not stop itself', reasonsOf(replicas));
    for (const leader of replicas.filter(isLeading)) {
      clients.write(leader, ({ type }) => {
        if (type === 'applied') this.#committedMs = Math.max(this.#committedMs, nowMs);
      });
    }
    time.after(PULSE_MS, () => this.#pulse());
  }
}

/**
 * Moves watches and waits for locks away from a replica that cannot serve. Silence is normal for
 * them, and a frozen replica cannot end them, so the client asks for `/readyz` while it has any.
 * All waits at a replica share one probe. A wait with a timeout ends if the probes get no response.
 */
import { Cutoff, LONGEST_TIMER_MS, pause } from './cutoff.ts';
import type { Endpoints } from './endpoints.ts';
import type { Transport } from './transport.ts';

const EVERY_MS = 2_000;
const TIMEOUT_MS = 2_000;

/** A probe stays open at most this long, for a response that comes too late to count as ready. */
const LONGEST_PROBE_MS = 60_000;

interface Probed {
  readonly waits: Map<Cutoff, Patience | undefined>;
  readonly ending: AbortController;
}

/** Ends a call's wait once its probes have had no response for `timeoutMs`. */
export class Patience {
  readonly timeoutMs: number;
  #sinceMs: number | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(timeoutMs: number) {
    this.timeoutMs = Math.min(timeoutMs, LONGEST_TIMER_MS);
  }

  /** For how long a response has been due. */
  get silentMs(): number {
    return this.#sinceMs === undefined ? 0 : performance.now() - this.#sinceMs;
  }

  asked(wait: Cutoff): void {
    this.#sinceMs ??= performance.now();
    // A silence may have begun in an earlier attempt. This probe still gets its chance.
    const leftMs = Math.max(this.timeoutMs - this.silentMs, Math.min(this.timeoutMs, TIMEOUT_MS));
    this.#timer ??= setTimeout(() => wait.end(), leftMs);
  }

  heard(): void {
    this.stop();
    this.#sinceMs = undefined;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

export class ReadinessProbes {
  readonly #endpoints: Endpoints;
  readonly #transport: Transport;
  readonly #probed = new Map<string, Probed>();

  constructor(endpoints: Endpoints, transport: Transport) {
    this.#endpoints = endpoints;
    this.#transport = transport;
  }

  /** Aborts `wait` if `endpoint` is not ready while another endpoint is, or if patience runs out. */
  guard(endpoint: string, wait: Cutoff, patience?: Patience): void {
    if (this.#endpoints.all.length === 1 && patience === undefined) return;
    const { ending, waits } = this.#probed.get(endpoint) ?? this.#begin(endpoint);
    waits.set(wait, patience);
    wait.onOver = () => {
      if (!waits.delete(wait)) return;
      patience?.stop();
      if (waits.size > 0) return;
      this.#probed.delete(endpoint);
      ending.abort();
    };
  }

  #begin(endpoint: string): Probed {
    const probed = {
      waits: new Map<Cutoff, Patience | undefined>(),
      ending: new AbortController(),
    };
    this.#probed.set(endpoint, probed);
    void this.#keepProbing(endpoint, probed);
    return probed;
  }

  async #keepProbing(endpoint: string, probed: Probed): Promise<void> {
    const {
      ending: { signal },
      waits,
    } = probed;
    const others = this.#endpoints.all.filter((one) => one !== endpoint);
    while (!signal.aborted) {
      await pause(EVERY_MS, signal);
      if (await this.#isReady(endpoint, probed)) continue;
      const probes = others.map((other) => this.#probe(other, signal, TIMEOUT_MS));
      const ready = await Promise.any(probes).catch(() => undefined);
      if (ready === undefined) continue;
      this.#endpoints.leave(endpoint, true);
      this.#endpoints.follow(ready);
      hear(waits);
      for (const wait of waits.keys()) wait.end();
    }
  }

  /** Decides early enough that the most impatient wait has half its time left for other replicas. */
  async #isReady(endpoint: string, { ending, waits }: Probed): Promise<boolean> {
    let [decisionMs, openMs] = [TIMEOUT_MS, TIMEOUT_MS];
    for (const [wait, patience] of waits) {
      if (patience === undefined) continue;
      patience.asked(wait);
      decisionMs = Math.min(decisionMs, patience.timeoutMs / 2);
      openMs = Math.max(openMs, Math.min(patience.timeoutMs, LONGEST_PROBE_MS));
    }
    const decision = new Cutoff(ending.signal);
    decision.limit(decisionMs);
    try {
      await decision.race(this.#probe(endpoint, ending.signal, openMs, () => hear(waits)));
      return true;
    } catch {
      return false;
    } finally {
      decision.release();
    }
  }

  /** Resolves to the endpoint if it is ready. */
  async #probe(
    endpoint: string,
    ending: AbortSignal,
    limitMs: number,
    onResponse?: () => void,
  ): Promise<string> {
    ending.throwIfAborted();
    const cutoff = new Cutoff(ending);
    cutoff.limit(limitMs);
    try {
      const request = { method: 'GET', headers: {}, body: null, signal: cutoff.signal };
      const response = await cutoff.race(this.#transport(`${endpoint}/readyz`, request));
      onResponse?.();
      await cutoff.race(response.arrayBuffer());
      // A proxy that hides this path responds with a 4xx, which says nothing against the replica.
      if (response.status >= 500) throw new Error(`${endpoint} is not ready`);
      return endpoint;
    } finally {
      cutoff.release();
    }
  }
}

function hear(waits: Probed['waits']): void {
  for (const patience of waits.values()) patience?.heard();
}

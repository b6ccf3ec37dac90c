/**
 * Cuts and restores links during the faulty phase: partitions of every shape, swizzles (links are
 * cut one after another and restored in another order), and flapping links.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { CUT_SHAPES, type CutShape, cutsOf, type Link, linksOf } from './partition-shapes.ts';
import type { ProbeName, Probes } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import type { Trace } from '../trace/trace.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

const FLAP_MS = [100, 2_000] as const;
const MAX_FLAPS = 10;
const PROBE_OF: { readonly [Shape in CutShape]: ProbeName } = {
  isolated: 'cutIsolated',
  sendOnly: 'cutSendOnly',
  receiveOnly: 'cutReceiveOnly',
  halves: 'cutHalves',
  oneWayHalves: 'cutOneWayHalves',
  bridge: 'cutBridge',
  majoritiesRing: 'cutMajoritiesRing',
  quorumLoss: 'cutQuorumLoss',
  constrainedElection: 'cutConstrainedElection',
  chain: 'cutChain',
};

export interface PartitionsOptions {
  readonly ids: readonly ReplicaId[];
  readonly time: VirtualTime;
  readonly network: SimulatedNetwork;
  readonly trace: Trace;
  readonly probes: Probes;
}

export class Partitions {
  readonly #options: PartitionsOptions;
  #cut: readonly Link[] = [];

  constructor(options: PartitionsOptions) {
    this.#options = options;
  }

  /**
   * Draws the next partition, and returns a function that makes it. It replaces the previous one.
   */
  draw(random: Random, meanMs: number): () => void {
    const { ids } = this.#options;
    const shape = random.pick(CUT_SHAPES);
    const order = random.shuffle(ids);
    const kind = random.next();
    const swizzle = this.#drawSwizzle(random, meanMs);
    if (kind < 0.25) return () => this.mend();
    if (kind < 0.4) return swizzle;
    return () => this.cut(shape, order);
  }

  cut(shape: CutShape, order: readonly ReplicaId[]): void {
    this.#cut = [];
    this.add(shape, order);
  }

  /** Adds to the links that are already cut. */
  add(shape: CutShape, order: readonly ReplicaId[]): void {
    const cuts = cutsOf(shape, order);
    if (cuts.length > 0) this.#options.probes.reached(PROBE_OF[shape]);
    this.#cut = [...this.#cut, ...cuts];
    this.#options.network.cut(this.#cut);
    this.#record(`partition ${shape}, replicas in order ${order.join(' ')}`, this.#cut);
  }

  mend(): void {
    this.#cut = [];
    this.#options.network.cut([]);
    this.#record('the partition ends', []);
  }

  /** Cuts and restores the links between two replicas again and again, in one direction or both. */
  drawFlap(random: Random): () => void {
    const links = this.#drawLinks(random, random.between(1, 2));
    const periodMs = random.between(...FLAP_MS);
    const times = random.between(1, MAX_FLAPS);
    return () => {
      if (links.length > 0) this.#options.probes.reached('cutFlapping');
      this.#record(`links flap every ${periodMs} ms, ${times} times`, links);
      for (let flap = 0; flap < times; flap += 1) {
        for (const link of links) this.#block(link, flap * periodMs, (flap + 0.5) * periodMs);
      }
    };
  }

  /**
   * For a while, some peers do not receive what this replica sends. With `closes`, their
   * connections to it close too.
   */
  drawSilence(random: Random, id: ReplicaId, maxMs: number, closes: boolean): () => void {
    const { ids, network } = this.#options;
    const share = random.pick([0.5, 1]);
    const silences = ids.map((peer) => ({
      link: [id, peer] satisfies Link,
      isMeant: random.chance(share) && peer !== id,
      forMs: random.next() * maxMs,
    }));
    const made = silences.filter(({ isMeant }) => isMeant);
    return () => {
      const links = made.map(({ link }) => link);
      this.#record(`these links lose everything for up to ${Math.round(maxMs)} ms`, links);
      for (const { forMs, link } of made) this.#block(link, 0, forMs);
      if (closes) for (const [, peer] of links) network.closeLink(peer, id);
    };
  }

  /** The replica receives nothing between these two moments, in ms from now. */
  deafen(id: ReplicaId, fromMs: number, toMs: number): void {
    const links = this.#options.ids.filter((peer) => peer !== id).map((peer): Link => [peer, id]);
    this.#record(`replica ${id} receives nothing for ${Math.round(toMs - fromMs)} ms`, links);
    for (const link of links) this.#block(link, fromMs, toMs);
  }

  #drawSwizzle(random: Random, meanMs: number): () => void {
    const links = random.shuffle(linksOf(this.#options.ids));
    const cuts = links.slice(0, random.between(0, links.length));
    const stepMs = (random.next() * meanMs) / Math.max(1, cuts.length);
    const mended = random.shuffle(cuts.map((_, index) => index));
    return () => {
      if (cuts.length > 0) this.#options.probes.reached('cutSwizzle');
      this.#record(`links are cut one by one, every ${Math.round(stepMs)} ms`, cuts);
      for (const [index, link] of cuts.entries()) {
        const mendedAt = cuts.length + (mended[index] ?? 0);
        this.#block(link, index * stepMs, mendedAt * stepMs);
      }
    };
  }

  #drawLinks(random: Random, count: number): Link[] {
    const { ids } = this.#options;
    const [one, other] = random.shuffle(ids);
    if (one === undefined || other === undefined) return [];
    const both: Link[] = [
      [one, other],
      [other, one],
    ];
    return both.slice(0, count);
  }

  #block([from, to]: Link, fromMs: number, toMs: number): void {
    const { network, time } = this.#options;
    const link = network.link(from, to);
    time.after(fromMs, () => link.block());
    time.after(toMs, () => link.unblock());
  }

  #record(text: string, links: readonly Link[]): void {
    const { trace } = this.#options;
    trace.note(links.length);
    if (trace.isRecording) trace.record({ type: 'world', what: 'cut', text, links });
  }
}

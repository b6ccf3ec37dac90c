/** Adds up the results of many worlds, and formats the summary. */
import { PROBES, type ProbeName } from '../probes/probes.ts';
import { POSSIBLE_PAIRS } from '../swarm/features.ts';
import type { SeedReport } from './seed-run.ts';

/** How much work a seed should do on average. */
const AIM = { eventsPerSeed: 3_000, operationsPerSeed: 50, longEvents: 20_000, longIn: 10 };

/** The summary lists at most this many undecided seeds, and missed pairs. */
const MAX_NAMED = 20;

/** The summary names this many of the probes that the fewest worlds reached. */
const RAREST = 5;

/** Resting is the default, so one seed in this many must reach each of these. */
const REST_IN = 50;
const REST_PROBES: readonly ProbeName[] = ['memberChangeInRest', 'snapshotInRest'];
const REST_PAIRS = POSSIBLE_PAIRS.filter((pair) => pair.endsWith(' + rests'));

export class Tally {
  readonly failed: SeedReport[] = [];
  readonly #undecided: number[] = [];
  seeds = 0;
  events = 0;
  #long = 0;
  #twice = 0;
  readonly #sums = { operations: 0, applied: 0, reads: 0, leaders: 0 };
  /** How many worlds reached each probe. */
  readonly #probes = new Map<string, number>();
  /** In how many worlds each pair of features was active together. */
  readonly #pairs = new Map<string, number>();
  #first = Number.POSITIVE_INFINITY;
  #last = Number.NEGATIVE_INFINITY;

  take(report: SeedReport): void {
    this.seeds += 1;
    this.events += report.events;
    if (report.events >= AIM.longEvents) this.#long += 1;
    if (!report.isDecided) this.#undecided.push(report.seed);
    if (report.isTwice) this.#twice += 1;
    if (report.failure !== undefined) this.failed.push(report);
    const sums = this.#sums;
    sums.operations += report.operations;
    sums.applied += report.applied;
    sums.reads += report.reads;
    sums.leaders += report.leaders;
    for (const probe of report.probes) this.#probes.set(probe, (this.#probes.get(probe) ?? 0) + 1);
    for (const pair of report.pairs ?? []) this.#pairs.set(pair, (this.#pairs.get(pair) ?? 0) + 1);
    this.#first = Math.min(this.#first, report.seed);
    this.#last = Math.max(this.#last, report.seed);
  }

  get missedProbes(): readonly string[] {
    return Object.keys(PROBES).filter((name) => !this.#probes.has(name));
  }

  get missedPairs(): readonly string[] {
    return POSSIBLE_PAIRS.filter((pair) => !this.#pairs.has(pair));
  }

  /** What too few seeds reached in a rest. */
  get rareInRest(): readonly string[] {
    const rare = [...this.#inRest].filter(([, worlds]) => worlds * REST_IN < this.seeds);
    return rare.map(([name]) => name);
  }

  get #inRest(): ReadonlyMap<string, number> {
    return new Map([
      ...REST_PROBES.map((name) => [name, this.#probes.get(name) ?? 0] as const),
      ...REST_PAIRS.map((name) => [name, this.#pairs.get(name) ?? 0] as const),
    ]);
  }

  /**
   * Seeds that neither passed nor failed, because the linearizability search reached its limits.
   */
  get #undecidedText(): string {
    const seeds = this.#undecided.toSorted((a, b) => a - b);
    const named = seeds.length === 0 ? '' : `: ${seeds.slice(0, MAX_NAMED).join(', ')}`;
    const more = seeds.length > MAX_NAMED ? ' ...' : '';
    return `${grouped(seeds.length)} (I16: search limit reached)${named}${more}`;
  }

  text(seconds: number, jobs: number): string {
    if (this.seeds === 0) return 'no seeds were run\n';
    const { applied, leaders, operations, reads } = this.#sums;
    const { eventsPerSeed, longEvents, longIn, operationsPerSeed } = AIM;
    const each = (total: number): string => (total / this.seeds).toFixed(0);
    const rate = Math.round(this.events / seconds);
    const often = this.#long === 0 ? '' : `, one in ${(this.seeds / this.#long).toFixed(1)}`;
    const { missedPairs, missedProbes: missed } = this;
    const reached = Object.keys(PROBES).length - missed.length;
    const rows = [
      ['seeds', `${grouped(this.seeds)}, from ${this.#first} to ${this.#last}`],
      ['violations', grouped(this.failed.length)],
      ['undecided', this.#undecidedText],
      ['time', `${seconds.toFixed(0)} s on ${jobs} threads, ${grouped(rate)} events a second`],
      ['events', `${grouped(this.events)}, ${each(this.events)} a seed (aim: ${eventsPerSeed})`],
      [
        'long seeds',
        `${grouped(this.#long)} have ${grouped(longEvents)} events${often} (aim: one in ${longIn})`,
      ],
      [
        'operations',
        `${grouped(operations)}, ${each(operations)} a seed (aim: ${operationsPerSeed})`,
      ],
      ['applied', `${grouped(applied)} writes, ${grouped(reads)} reads`],
      ['leaders', `${grouped(leaders)}, ${(leaders / this.seeds).toFixed(1)} a seed`],
      ['run twice', `${grouped(this.#twice)} seeds, and compared (I26)`],
      ['probes', `${reached} reached, ${missed.length} missed`],
      ['rarest', rarestOf(this.#probes)],
      ['pairs', `${this.#pairs.size} active together, ${missedPairs.length} missed`],
      ['rare pairs', rarestOf(this.#pairs)],
      ['rests', `${this.rareInRest.length} of these in fewer than one seed in ${REST_IN}:`],
      ['', rarestOf(this.#inRest, Infinity)],
    ];
    const lines = rows.map(([name = '', value = '']) => `${name.padEnd(12)}${value}`);
    const probes = Object.entries(PROBES)
      .filter(([name]) => missed.includes(name))
      .map(([name, situation]) => `  missed: ${name}: ${situation}`);
    const pairs = missedPairs.slice(0, MAX_NAMED).map((pair) => `  never together: ${pair}`);
    return `${[...lines, ...probes, ...pairs].join('\n')}\n`;
  }
}

/** Shows what a run could miss by chance, so that the worlds can be changed first. */
function rarestOf(counts: ReadonlyMap<string, number>, most = RAREST): string {
  const rarest = [...counts].toSorted(([a, m], [b, n]) => m - n || a.localeCompare(b));
  const named = rarest.slice(0, most).map(([name, worlds]) => `${name} (${grouped(worlds)})`);
  return named.join(', ') || 'none';
}

/** 1234567 as `1,234,567`. */
export function grouped(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, ',');
}

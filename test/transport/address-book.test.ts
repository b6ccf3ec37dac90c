/** Names of peers whose look-up is answered late, wrongly or never. */
import type { LookupAddress } from 'node:dns';
import { describe, expect, it } from 'vitest';
import { AddressBook, FRESH_MS, LOOKUP_WAIT_MS } from '../../src/transport/address-book.ts';
import {
  addressesInHosts,
  type DnsAnswer,
  fullNames,
  NameLookup,
} from '../../src/transport/name-lookup.ts';
import type { Timers } from '../../src/transport/timers.ts';

const HERE = { address: '10.0.0.1', family: 4 };
const THERE = { address: '10.0.0.2', family: 4 };

/** Look-ups that the test answers, and a clock that it moves. */
class World implements Timers {
  readonly asked: Question[] = [];
  readonly book = new AddressBook({
    find: (name, found) => void this.asked.push({ name, found }),
    timers: this,
  });
  #plans: { atMs: number; action: () => void }[] = [];
  #nowMs = 0;

  get pending(): number {
    return this.#plans.length;
  }

  after(delayMs: number, action: () => void): () => void {
    const plan = { atMs: this.#nowMs + delayMs, action };
    this.#plans.push(plan);
    return () => {
      this.#plans = this.#plans.filter((one) => one !== plan);
    };
  }

  pass(ms: number): void {
    this.#nowMs += ms;
    const due = this.#plans.filter(({ atMs }) => atMs <= this.#nowMs);
    this.#plans = this.#plans.filter(({ atMs }) => atMs > this.#nowMs);
    for (const { action } of due) action();
  }

  /** The answer for a connection to this name. `undefined` while it waits. */
  connect(name: string): { addresses?: readonly LookupAddress[] | string } {
    const told: { addresses?: readonly LookupAddress[] | string } = {};
    this.book.lookup(name, { all: true }, (error, addresses) => {
      told.addresses = error?.message ?? addresses;
    });
    return told;
  }
}

interface Question {
  readonly name: string;
  readonly found: (addresses: readonly LookupAddress[]) => void;
}

function answer(questions: Question[], ...addresses: LookupAddress[]): void {
  const question = questions.shift();
  if (question === undefined) throw new Error('nothing was asked');
  question.found(addresses);
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('a name that can be looked up', () => {
  it('is looked up once for all callers, and again only after a while', async () => {
    const world = new World();
    const told = [world.connect('a'), world.connect('a')];
    expect(world.asked.map(({ name }) => name)).toEqual(['a']);
    answer(world.asked, HERE);
    expect(told).toEqual([{ addresses: [HERE] }, { addresses: [HERE] }]);

    world.pass(FRESH_MS - 1);
    const later = world.connect('a');
    await settled();
    expect(later).toEqual({ addresses: [HERE] });
    expect(world.asked).toEqual([]);

    world.pass(1);
    const moved = world.connect('a');
    answer(world.asked, THERE);
    expect(moved).toEqual({ addresses: [THERE] });
  });

  it('keeps its last address when it can no longer be found', async () => {
    const world = new World();
    world.connect('a');
    answer(world.asked, HERE);
    world.pass(FRESH_MS);
    const gone = world.connect('a');
    answer(world.asked);
    expect(gone).toEqual({ addresses: [HERE] });
  });

  it('is returned as a single address if the caller wants one', () => {
    const world = new World();
    const told: unknown[] = [];
    world.book.lookup('a', {}, (...given) => void told.push(given));
    answer(world.asked, HERE, THERE);
    expect(told).toEqual([[null, HERE.address, HERE.family]]);
  });

  it('that does not exist gives an error that names it', () => {
    const world = new World();
    const told = world.connect('nobody');
    answer(world.asked);
    expect(told).toEqual({ addresses: 'the name nobody does not resolve' });
  });
});

describe('a slow look-up', () => {
  it('is not started again, and leaves the last known address in use', async () => {
    const world = new World();
    world.connect('a');
    answer(world.asked, HERE);
    world.pass(FRESH_MS);
    const first = world.connect('a');
    expect(first).toEqual({});
    world.pass(LOOKUP_WAIT_MS);
    expect(first).toEqual({ addresses: [HERE] });
    for (let attempt = 0; attempt < 100; attempt += 1) {
      const next = world.connect('a');
      await settled();
      expect(next).toEqual({ addresses: [HERE] });
      world.pass(1_000);
    }
    expect(world.asked).toHaveLength(1);
  });

  it('does not matter for a peer that connects to us', async () => {
    const world = new World();
    const waits = world.connect('a');
    world.pass(LOOKUP_WAIT_MS);
    expect(waits).toEqual({});
    world.book.noteHeard('a', THERE);
    expect(waits).toEqual({ addresses: [THERE] });
    // The answer of the name server counts again once it is back.
    answer(world.asked, HERE);
    const found = world.connect('a');
    await settled();
    expect(found).toEqual({ addresses: [HERE] });
    world.book.close();
    expect(world.pending).toBe(0);
  });
});

/** A search in which the hosts file knows `listed`, and DNS answers `dns`. */
function search(dns: Record<string, DnsAnswer>) {
  const bySystem: Question[] = [];
  const { find } = new NameLookup({
    inHosts: (name) => (name === 'listed' ? [HERE] : []),
    byDns: (name) => Promise.resolve(dns[name] ?? []),
    bySystem: (name, found) => void bySystem.push({ name, found }),
  });
  const found: [string, ...string[]][] = [];
  const start = (name: string): void =>
    find(name, (addresses) => void found.push([name, ...addresses.map((one) => one.address)]));
  return { bySystem, found, start };
}

describe('a search for a name', () => {
  it('takes no thread if the hosts file or DNS knows the name, or if the name server is silent', async () => {
    const { bySystem, found, start } = search({ named: [THERE], silent: 'silent' });
    for (const name of ['listed', 'named', 'silent']) start(name);
    await settled();
    expect(found).toEqual([['listed', HERE.address], ['named', THERE.address], ['silent']]);
    expect(bySystem).toEqual([]);
  });

  it('takes one thread for all other names together, however often they are requested', async () => {
    const { bySystem, found, start } = search({ 'printer.local': 'silent' });
    for (const name of ['printer.local', 'a', 'b', 'a', 'printer.local']) start(name);
    await settled();
    expect(bySystem.map(({ name }) => name)).toEqual(['printer.local']);
    answer(bySystem, HERE);
    expect(bySystem.map(({ name }) => name)).toEqual(['a']);
    answer(bySystem);
    answer(bySystem, THERE);
    expect(bySystem).toEqual([]);
    expect(found).toEqual([
      ['printer.local', HERE.address],
      ['printer.local', HERE.address],
      ['a'],
      ['a'],
      ['b', THERE.address],
    ]);
  });
});

describe('like the system', () => {
  it('finds names in the hosts file', () => {
    const hosts =
      '127.0.0.1 localhost\n# 10.0.0.9 synod-1\n10.0.0.1\tSynod-1 one # synod-2\nfd00::1 synod-1\n';
    expect(addressesInHosts(hosts, 'synod-1')).toEqual([HERE, { address: 'fd00::1', family: 6 }]);
    expect(addressesInHosts(hosts, 'ONE')).toEqual([HERE]);
    expect(addressesInHosts(hosts, 'synod-2')).toEqual([]);
    expect(addressesInHosts('', 'synod-2')).toEqual([]);
  });

  it.each([
    // Docker, Kubernetes, and a machine without search domains.
    ['nameserver 127.0.0.11\noptions ndots:0', 'synod-1', ['synod-1']],
    [
      'search db.svc.cluster.local svc.cluster.local\nnameserver 10.96.0.10\noptions ndots:5',
      'synod-1.synod',
      ['synod-1.synod.db.svc.cluster.local', 'synod-1.synod.svc.cluster.local', 'synod-1.synod'],
    ],
    ['search a.example', 'synod.b.example', ['synod.b.example', 'synod.b.example.a.example']],
    ['search a.example', 'synod', ['synod.a.example', 'synod']],
    ['search a.example', 'synod.', ['synod.']],
    ['', 'synod', ['synod']],
  ])('with %j, asks for the name %s as the system does', (settings, name, expected) => {
    expect(fullNames(settings, name)).toEqual(expected);
  });
});

/** How a cluster is founded, and which replicas are refused. */
import { describe, expect, test } from 'vitest';
import { notice } from '../../src/notices/notice.ts';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import type { Membership } from '../../src/paxos/membership.ts';
import type { Probed } from '../../src/transport/membership-request.ts';
import { Bootstrap, type GenesisStore } from '../../src/host/bootstrap.ts';
import type { BootstrapMessage } from '../../src/transport/messages/messages.ts';

const MEMBERS = [1, 2, 3].map((id) => ({
  id,
  peerUrl: `http://replica-${id}:7601`,
  clientUrl: `http://replica-${id}:7600`,
}));

/** A data directory in memory. It is all that survives a restart. */
class Directory implements GenesisStore {
  genesis: Membership | undefined;
  readonly incarnation: string;

  constructor(incarnation: string) {
    this.incarnation = incarnation.padStart(32, '0');
  }

  storeGenesis(membership: Membership): ReturnType<GenesisStore['storeGenesis']> {
    this.genesis ??= membership;
    if (this.genesis.clusterId === membership.clusterId) return { type: 'stored' };
    return { type: 'refused', reason: 'this replica already belongs to another cluster' };
  }
}

interface SentMessage {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly message: BootstrapMessage;
}

class Bench {
  /** Requests for a version get no answer. */
  probesLost = false;
  /** The versions of replicas that do not run the current one. */
  readonly versions = new Map<ReplicaId, string>();
  /** Replicas that do not answer requests for their version. */
  readonly unprobed = new Set<ReplicaId>();
  readonly directories = new Map<ReplicaId, Directory>();
  readonly replicas = new Map<ReplicaId, Bootstrap>();
  readonly refusals: string[] = [];
  readonly founded: string[] = [];
  readonly begun: ReplicaId[] = [];
  /** All messages that were ever sent, so that a test can repeat them. */
  readonly sent: SentMessage[] = [];
  readonly #waiting: SentMessage[] = [];
  /** The latest membership, as the working replicas know it. */
  membership: Membership | undefined;
  #drawn = 0;

  start(id: ReplicaId, directory: Directory, mayFound = true): void {
    this.directories.set(id, directory);
    const network = {
      send: (to: ReplicaId, message: unknown): boolean => this.#send(id, to, message),
      fetchChosen: () => undefined,
      fetchSnapshot: () => undefined,
      probe: ({ id: to }: { readonly id: ReplicaId }, done: (probed?: Probed) => void): void =>
        this.probesLost ? undefined : done(this.#probedOf(to)),
      sendMembershipRequest: () => undefined,
      isLinked: () => true,
    };
    const bootstrap = new Bootstrap({
      self: id,
      members: MEMBERS,
      quorums: undefined,
      foundingBan: mayFound ? undefined : notice('awaiting_admission'),
      version: this.versions.get(id) ?? '0.10.0',
      runStep: (step) => step(),
      directory,
      membership: () => this.membership,
      network,
      drawClusterId: () => {
        this.#drawn += 1;
        this.founded.push(`by ${id}`);
        return String(this.#drawn).padStart(32, 'c');
      },
      onGenesis: () => this.begun.push(id),
      onRefused: (reason) => this.refusals.push(reason.text),
    });
    this.replicas.set(id, bootstrap);
  }

  #probedOf(id: ReplicaId): Probed | undefined {
    const incarnation = this.directories.get(id)?.incarnation;
    if (incarnation === undefined || this.unprobed.has(id)) return undefined;
    const version = this.versions.get(id) ?? '0.10.0';
    return { incarnation, version, clusterId: '', disk: 'ok', wallMs: 0 };
  }

  #send(from: ReplicaId, to: ReplicaId, message: unknown): boolean {
    if (!isBootstrap(message)) throw new Error('not a bootstrap message');
    this.sent.push({ from, to, message });
    this.#waiting.push({ from, to, message });
    return true;
  }

  tick(...ids: readonly ReplicaId[]): void {
    for (const id of ids) this.replicas.get(id)?.tick();
  }

  /** Delivers the waiting messages and those that follow from them. Unwanted ones are lost. */
  deliver(wanted: (sent: SentMessage) => boolean = () => true): void {
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      if (wanted(next)) this.replicas.get(next.to)?.receive(next.from, next.message);
    }
  }

  clusterOf(id: ReplicaId): string | undefined {
    return this.directories.get(id)?.genesis?.clusterId;
  }
}

function isBootstrap(message: unknown): message is BootstrapMessage {
  return typeof message === 'object' && message !== null && 'type' in message;
}

function founded(): Bench {
  const bench = new Bench();
  for (const { id } of MEMBERS) bench.start(id, new Directory(String(id)));
  bench.tick(1, 2, 3);
  bench.deliver();
  return bench;
}

describe('the founder', () => {
  test('asks again for a version if the request was lost', () => {
    const bench = new Bench();
    for (const { id } of MEMBERS) bench.start(id, new Directory(String(id)));
    bench.probesLost = true;
    bench.tick(1, 2, 3);
    bench.deliver();
    expect(bench.clusterOf(1)).toBeUndefined();
    bench.probesLost = false;
    for (let second = 0; second < 5; second += 1) bench.tick(1, 2, 3);
    bench.deliver();
    expect(bench.clusterOf(3)).toBeDefined();
  });

  test('starts the cluster at the newest level that all members know', () => {
    expect(founded().directories.get(3)?.genesis?.level).toBe(10);
    const mixed = new Bench();
    mixed.versions.set(2, '0.9.0');
    for (const { id } of MEMBERS) mixed.start(id, new Directory(String(id)));
    mixed.tick(1, 2, 3);
    mixed.deliver();
    expect(mixed.directories.get(3)?.genesis?.level).toBe(9);
  });

  test('says which version is missing, and founds the cluster when it has it', () => {
    const bench = new Bench();
    bench.unprobed.add(3);
    for (const { id } of MEMBERS) bench.start(id, new Directory(String(id)));
    bench.tick(1, 2, 3);
    bench.deliver();
    expect(bench.founded).toEqual([]);
    expect(bench.replicas.get(1)?.waitsFor?.text).toMatch(
      /version.* replica 3 at http:\/\/replica-3:7601/,
    );
    expect(bench.replicas.get(2)?.waitsFor?.text).toContain(
      'waiting for replica 1 to found the cluster',
    );
    bench.unprobed.clear();
    bench.tick(1);
    bench.deliver();
    expect(bench.founded).toEqual(['by 1']);
  });

  test('is the replica with the lowest id, and waits until it knows all members', () => {
    const bench = new Bench();
    for (const id of [1, 2]) bench.start(id, new Directory(String(id)));
    bench.tick(1, 2);
    bench.deliver();
    expect(bench.founded).toEqual([]);
    expect(bench.replicas.get(1)?.waitsFor?.text).toContain('waiting for replica 3');
    bench.start(3, new Directory('3'));
    bench.tick(1, 2, 3);
    bench.deliver();
    expect(bench.founded).toEqual(['by 1']);
    expect([1, 2, 3].map((id) => bench.clusterOf(id))).toEqual(
      Array.from({ length: 3 }, () => bench.clusterOf(1)),
    );
    expect(new Set(bench.begun)).toEqual(new Set([1, 2, 3]));
  });

  test('stores epoch 1, the incarnations, and majority quorums', () => {
    const genesis = founded().directories.get(2)?.genesis;
    expect(genesis?.epoch).toBe(1);
    expect(genesis?.members.map(({ incarnation }) => Number(incarnation))).toEqual([1, 2, 3]);
    expect(genesis?.quorums).toEqual({ phase1: 2, phase2: 2 });
  });

  test('repeats the genesis until every member has it', () => {
    const bench = new Bench();
    for (const { id } of MEMBERS) bench.start(id, new Directory(String(id)));
    bench.tick(1, 2, 3);
    bench.deliver(({ to, message }) => to !== 3 || message.type !== 'genesis');
    expect(bench.clusterOf(2)).toBe(bench.clusterOf(1));
    expect(bench.clusterOf(3)).toBeUndefined();
    bench.tick(1);
    bench.deliver();
    expect(bench.clusterOf(3)).toBe(bench.clusterOf(1));
    const quiet = bench.sent.length;
    bench.tick(1);
    expect(bench.sent.slice(quiet).filter(({ from }) => from === 1)).toEqual([]);
  });

  test('cannot found a second cluster after it has lost its disk', () => {
    const bench = founded();
    const cluster = bench.clusterOf(2);
    bench.start(1, new Directory('77'));
    bench.tick(1, 2, 3);
    bench.deliver();
    bench.tick(1, 2, 3);
    bench.deliver();
    expect(bench.founded).toEqual(['by 1']);
    expect(bench.refusals[0]).toContain('Restore its own data directory');
    expect(bench.replicas.get(1)?.waitsFor?.text).toContain('refused');
    expect(bench.clusterOf(2)).toBe(cluster);
  });

  test('that has lost its disk ignores introductions that were sent to it before', () => {
    const bench = founded();
    const late = bench.sent.filter(({ to, message }) => to === 1 && message.type === 'introduce');
    bench.start(1, new Directory('77'));
    for (const { from, message } of late) bench.replicas.get(1)?.receive(from, message);
    expect(late.length).toBeGreaterThan(1);
    expect(bench.founded).toEqual(['by 1']);
  });
});

test.each([
  { old: 1, waiting: 2 },
  { old: 3, waiting: 1 },
])('no cluster is founded until replica $old runs at least 0.9.0', ({ old, waiting }) => {
  const bench = new Bench();
  const run = (): void => {
    bench.tick(1, 2, 3);
    bench.deliver();
  };
  bench.versions.set(old, '0.8.0');
  for (const { id } of MEMBERS) bench.start(id, new Directory(String(id)));
  run();
  run();
  expect(bench.founded).toEqual([]);
  // A founder of that version would found the cluster on these.
  const echoes = bench.sent.filter(({ message, to }) => to === 1 && 'to' in message);
  expect(echoes.length > 0).toBe(old !== 1);
  expect(bench.replicas.get(waiting)?.waitsFor?.text).toBe(
    `replica ${old} runs version 0.8.0; upgrade to version 0.9.0 or later first`,
  );
  bench.versions.clear();
  bench.start(old, new Directory(String(old)));
  run();
  run();
  expect(bench.directories.get(2)?.genesis?.level).toBe(10);
});

describe('a refusal', () => {
  test.each([
    {
      ids: [1, 2, 3],
      code: 'refused_until_replaced',
      reason:
        'replica 3 is already a member with another data directory; the one it has now is empty or belongs to another replica. Restore its own data directory, or replace replica 3 by a new member',
    },
    { ids: [1, 2], code: 'refused_until_added', reason: 'replica 3 is not a member' },
  ])('says why, and leads to $code', ({ code, ids, reason }) => {
    const bench = founded();
    const genesis = bench.directories.get(1)?.genesis ?? absent();
    const members = genesis.members.filter(({ id }) => ids.includes(id));
    bench.membership = { ...genesis, epoch: 2, members };
    bench.start(3, new Directory('99'));
    bench.tick(3);
    bench.deliver();
    const sent = bench.sent.at(-1)?.message ?? absent();
    expect(sent).toMatchObject({ type: 'genesisRefused', reason });
    expect(bench.replicas.get(3)?.waitsFor?.code).toBe(code);
  });
});

describe('a member', () => {
  test('stores the first genesis that it receives, and refuses any other', () => {
    const bench = founded();
    const genesis = bench.directories.get(1)?.genesis ?? absent();
    const other = { ...genesis, clusterId: 'd'.repeat(32) };
    bench.replicas.get(2)?.receive(1, { type: 'genesis', membership: other });
    expect(bench.clusterOf(2)).toBe(genesis.clusterId);
    expect(bench.sent.at(-1)?.message).toMatchObject({ type: 'genesisRefused' });
    expect(bench.begun.filter((id) => id === 2)).toHaveLength(1);
  });

  test('in another incarnation is refused with instructions', () => {
    const bench = founded();
    bench.start(3, new Directory('99'));
    bench.tick(3);
    bench.deliver();
    expect(bench.clusterOf(3)).toBeUndefined();
    expect(bench.refusals[0]).toContain('replace replica 3 by a new member');
    // The command comes last, so that it can be copied.
    const [, call] =
      / (synod .*) --endpoints http:\/\/replica-[12]:7600$/.exec(bench.refusals[0] ?? '') ?? [];
    expect(call).toBe(`synod members replace 3 3 ${MEMBERS[2]?.peerUrl} ${MEMBERS[2]?.clientUrl}`);
  });

  test('that was removed is told to join like a new replica', () => {
    const bench = founded();
    const genesis = bench.directories.get(1)?.genesis ?? absent();
    const members = genesis.members.filter(({ id }) => id !== 3);
    bench.membership = { ...genesis, epoch: 2, members };
    bench.start(3, new Directory('99'));
    bench.tick(3);
    bench.deliver();
    expect(bench.refusals[0]).toContain('replica 3 is not a member');
    expect(bench.refusals[0]).toContain('add it like a new replica');
    // The cluster would refuse to replace a replica that is not a member.
    expect(bench.refusals[0]).not.toContain('/replace');
  });
});

function absent(): never {
  throw new Error('no genesis');
}

test.each([1, 2])('no cluster is founded if replica %i alone has mayFound off', (off) => {
  const bench = new Bench();
  for (const { id } of MEMBERS) bench.start(id, new Directory(String(id)), id !== off);
  for (let round = 0; round < 3; round += 1) {
    bench.tick(1, 2, 3);
    bench.deliver();
  }
  expect(bench.founded).toEqual([]);
});

/** A suspect asks to rejoin the cluster, and restarts with an empty disk only when it may. */
import { beforeEach, describe, expect, test } from 'vitest';
import { type Notice, notice, refusal } from '../../src/notices/notice.ts';
import type { Incarnation, Membership } from '../../src/paxos/membership.ts';
import type {
  MembershipOutcome,
  MembershipRequest,
} from '../../src/transport/membership-request.ts';
import type { ReplicaEvent } from '../../src/replica/ports.ts';
import { Readmission } from '../../src/repair/readmission.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import { Cores } from '../paxos/cores.ts';

const NEXT = 'b'.repeat(32);
const { membership: THREE } = new Cores({ replicas: 3 });

/** The membership after replica 3 was readmitted. */
function letIn(incarnation: Incarnation = NEXT): Membership {
  const members = THREE.members.map((member) =>
    member.id === 3 ? { ...member, incarnation, role: 'joining' as const } : member,
  );
  return { ...THREE, epoch: 2, members };
}

class Mark {
  readonly incarnation = THREE.members[2]?.incarnation ?? '';
  suspicion: Notice | undefined = notice('log_lacks_command', { slot: 5 });
  readonly stored: Membership[] = [];

  nextIncarnation(): Incarnation {
    return NEXT;
  }

  markOutdated(): string {
    return 'outdated';
  }

  storeReadmission(membership: Membership): void {
    this.stored.push(membership);
  }
}

let mark: Mark;
let nowMs: number;
let leader: number | undefined;
let ordered: {
  readonly to: number;
  readonly request: MembershipRequest;
  readonly done: (outcome: MembershipOutcome | undefined) => void;
}[];
let introduced: { readonly to: number; readonly message: PeerMessage }[];
let events: ReplicaEvent[];
let begun: number;
let isReached: boolean;
let readmission: Readmission;

beforeEach(() => {
  mark = new Mark();
  nowMs = 0;
  leader = 2;
  ordered = [];
  introduced = [];
  events = [];
  begun = 0;
  isReached = true;
  readmission = new Readmission({
    self: 3,
    directory: mark,
    network: {
      send: (to, message) => {
        introduced.push({ to, message });
        return true;
      },
      sendMembershipRequest: (to, request, done) => ordered.push({ to, request, done }),
      fetchChosen: () => undefined,
      fetchSnapshot: () => undefined,
      probe: () => undefined,
      isLinked: () => true,
    },
    clock: { nowMs: () => nowMs },
    membership: () => THREE,
    leader: () => leader,
    isReached: () => isReached,
    observe: (event) => events.push(event),
    restartServer: () => {
      begun += 1;
    },
  });
});

function tickFor(ms: number): void {
  for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 200) readmission.tick();
}

describe('a suspect', () => {
  test('asks the leader to replace its present incarnation by a new one', () => {
    readmission.tick();
    const message = { type: 'introduce', incarnation: NEXT };
    expect(introduced).toEqual([
      { to: 1, message },
      { to: 2, message },
    ]);
    const order = { type: 'readmit', id: 3, from: mark.incarnation, to: NEXT };
    expect(ordered).toMatchObject([{ to: 2, request: { order, dryRun: false } }]);
  });

  test('does not ask until a peer has reached it, because it may be a copy', () => {
    isReached = false;
    tickFor(10_000);
    expect(ordered).toEqual([]);
    expect(events).toMatchObject([
      { type: 'notLetIn', reason: expect.stringContaining('is a copy') },
    ]);
    isReached = true;
    readmission.tick();
    expect(ordered).toHaveLength(1);
  });

  test('asks one replica after the other if it knows no leader', () => {
    leader = undefined;
    tickFor(1_000);
    expect(ordered.map(({ to }) => to)).toEqual([1]);
    ordered[0]?.done(undefined);
    tickFor(1_000);
    expect(ordered.map(({ to }) => to)).toEqual([1, 2]);
  });

  test('repeats its request, but has only one pending at a time', () => {
    tickFor(3_000);
    expect(ordered).toHaveLength(1);
    ordered[0]?.done({ type: 'notApplied', reason: 'noLeader' });
    tickFor(200);
    expect(ordered).toHaveLength(2);
  });

  test('reports the reason of a refusal once', () => {
    for (let at = 0; at < 3; at += 1) {
      tickFor(1_200);
      ordered.at(-1)?.done(refusal(notice('other', { detail: 'the cluster would stop' })));
    }
    expect(events).toMatchObject([{ type: 'notLetIn', reason: 'the cluster would stop' }]);
  });

  test('restarts once, when a membership names its new incarnation', () => {
    expect(readmission.takes(letIn())).toBe(true);
    expect(mark.stored).toEqual([letIn()]);
    expect(begun).toBe(1);
    expect(events).toEqual([{ type: 'letIn', epoch: 2 }]);
    expect(readmission.takes(letIn())).toBe(false);
    tickFor(2_000);
    expect(ordered).toHaveLength(0);
    expect(begun).toBe(1);
  });

  test.each([
    ['with its old incarnation', THREE],
    ['with another incarnation', letIn('c'.repeat(32))],
    ['of another cluster', { ...letIn(), clusterId: 'd'.repeat(32) }],
    ['without it', { ...letIn(), members: THREE.members.slice(0, 2) }],
  ])('keeps its data if it receives a membership %s', (_what, membership) => {
    expect(readmission.takes(membership)).toBe(false);
    expect(mark.stored).toEqual([]);
    expect(begun).toBe(0);
  });
});

test('a replica that is not a suspect asks for nothing, and ignores such memberships', () => {
  mark.suspicion = undefined;
  tickFor(2_000);
  expect([introduced, ordered]).toEqual([[], []]);
  expect(readmission.takes(letIn())).toBe(false);
});

test.each([
  ['suspect', 'its log ends at write 5'],
  ['sound replica', undefined],
])('a %s warns once if its member has another data directory in a later epoch', (_, suspicion) => {
  mark.suspicion = suspicion === undefined ? undefined : notice('other', { detail: suspicion });
  const replaced = letIn('c'.repeat(32));
  readmission.takes({ ...replaced, epoch: THREE.epoch });
  expect(readmission.warning).toBeUndefined();
  readmission.takes(replaced);
  readmission.takes(replaced);
  expect(readmission.warning?.text).toContain('replica 3 has an outdated data directory');
  expect(events).toEqual([refusal(notice('directory_outdated', { replica: 3 }))]);
  expect([readmission.isOutdated, mark.stored]).toEqual([false, []]);
});

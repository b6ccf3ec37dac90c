/**
 * The calls of all clients. Each is sent to a replica, and its answer is compared with the model,
 * recorded for the history, and added to the trace.
 */
import type { IdempotencyKey } from '../../../../src/kv/idempotency.ts';
import type { Item } from '../../../../src/kv/item.ts';
import type { Fence } from '../../../../src/kv/leases/lease-operations.ts';
import type { ClientCommand, Operation } from '../../../../src/kv/operation.ts';
import { levelOf } from '../../../../src/paxos/cluster-level.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import { memberOf } from '../../../../src/paxos/membership.ts';
import type {
  Granted,
  ReadGrant,
  ReadOptions,
  WriteOutcome,
} from '../../../../src/replica/outcomes.ts';
import type { PageQuery, StoreReader } from '../../../../src/storage/state/state.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { check, violate } from '../ghost/invariant.ts';
import { pageAnswered, readAnswered, writeAnswered } from '../probes/client-probes.ts';
import type { Probes } from '../probes/probes.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { operationText } from '../trace/message-body.ts';
import type { Trace } from '../trace/trace.ts';
import { appliedCompaction } from './applied-compaction.ts';
import { contentName, LOCK_NAMES } from './content.ts';
import { Histories, type ReadCall } from './histories.ts';
import { PatientCalls } from './patient-calls.ts';
import { type AgeCheck, Reads } from './reads.ts';
import { type Wallets, WORLD } from './wallets.ts';
import { type Write, Writes } from './writes.ts';

export interface CallsOptions {
  readonly ghost: Ghost;
  readonly trace: Trace;
  readonly probes: Probes;
  readonly keys: readonly string[];
  readonly ages: AgeCheck;
  /** Absent if clients need no tokens. */
  readonly wallets: Wallets | undefined;
  /** Whether replicas delete history only below a compaction. */
  readonly keepsHistory: boolean;
}

/** A request in progress at one replica. */
export interface Call {
  readonly client: number;
  readonly at: SimulatedReplica;
  readonly deadlineMs: number;
  /** Set if the request may be repeated. */
  readonly idempotency?: IdempotencyKey | undefined;
  readonly fence?: Fence | undefined;
  readonly requiresLeader?: boolean | undefined;
}

export interface ReadRequest extends Call {
  readonly consistency: ReadOptions['consistency'];
  readonly key: string;
  readonly minRevision: number;
}

/** What a granted read may look at, while the store is at the granted revision. */
export interface Seen {
  readonly store: StoreReader;
  readonly item: Item | undefined;
  readonly revision: number;
}

export class Calls {
  readonly #options: CallsOptions;
  readonly #writes: Writes;
  /** The writes to an old release, by the ids of their commands. */
  readonly #unanswered = new Map<string, Write>();
  readonly #readCalls: ReadCall[] = [];
  /** The position of each slot's first application among all events of clients. */
  readonly #firstApplied = new Map<Slot, number>();
  /** Checks what was read. */
  readonly reads: Reads;
  readonly patient = new PatientCalls();
  #events = 0;
  /** The number of calls. */
  count = 0;
  /** Calls without an answer so far. */
  open = 0;
  applied = 0;
  granted = 0;
  /** No further call is sent. */
  isOver = false;

  constructor(options: CallsOptions) {
    this.#options = options;
    this.#writes = new Writes(options.ghost);
    this.reads = new Reads(options.ghost, options.ages);
  }

  /** Returns a function that makes the client give up, so that it never sees the answer. */
  write(
    call: Call,
    make: (number: number) => Operation,
    done: (outcome: WriteOutcome) => void,
  ): () => void {
    if (this.isOver) return () => undefined;
    const { at, deadlineMs, fence, idempotency, requiresLeader } = call;
    const { host } = at;
    if (host === undefined) throw new Error(`replica ${at.id} is down`);
    const by = this.#options.wallets?.senderOf(call.client, host.access());
    if (by === 'refused') {
      this.#options.probes.reached('unauthorized');
      done({ type: 'notApplied', reason: 'notReady' });
      return () => undefined;
    }
    const write = this.#writes.add(make, this.#nextEvent());
    // The note of a request for a lock names its process, also without access control.
    const hasNote =
      write.operation.type === 'lockAcquire'
        ? write.number % 2 === 0
        : by !== undefined && call.client !== WORLD && write.number % 8 === 0;
    const note = hasNote ? `note ${write.number}` : undefined;
    const operation = this.#begin(call, () => operationText(write.operation));
    const service = new ServiceCheck(at, this.#options.ghost, this.#options.probes);
    let isGivenUp = false;
    const ended = this.patient.begin(at, deadlineMs);
    host.write(
      write.operation,
      { deadlineMs, idempotency, fence, by, note, requiresLeader },
      (outcome) => {
        this.open -= 1;
        ended(outcome);
        if (outcome.type !== 'notApplied') service.served();
        this.#writes.settle(write, at.id, outcome, note);
        this.#end(call, operation, outcome);
        writeAnswered(this.#options.probes, outcome);
        if (isGivenUp) {
          this.#options.probes.reached('answerAfterGivenUp');
          return;
        }
        write.returned = this.#nextEvent();
        this.reads.acknowledge(outcome);
        if (outcome.type === 'applied') this.applied += 1;
        done(outcome);
      },
    );
    return () => {
      isGivenUp = true;
    };
  }

  /** Adds a write that went to an old release, before the world began. */
  wroteEarlier(make: (number: number) => ClientCommand): ClientCommand {
    const command = make(this.#writes.all.length);
    const write = this.#writes.add(() => command.operation, this.#nextEvent());
    this.#unanswered.set(command.id, write);
    return command;
  }

  /** The clients of such writes in this slot have got their answers. */
  answeredEarlier(slot: Slot): void {
    for (const { answer, command } of this.#options.ghost.log.resultOf(slot)?.commands ?? []) {
      const write = this.#unanswered.get(command.id);
      if (write === undefined) continue;
      this.#unanswered.delete(command.id);
      write.outcome = { type: 'applied', slot, answer };
      write.returned = this.#nextEvent();
      this.reads.acknowledge(write.outcome);
    }
  }

  /** `seen` is called while the grant is valid. Undefined: the read was refused. */
  read(request: ReadRequest, seen: (seen: Seen | undefined) => void): void {
    if (this.isOver) return;
    const { at, deadlineMs, key, consistency, minRevision, requiresLeader } = request;
    const { host } = at;
    if (host === undefined) throw new Error(`replica ${at.id} is down`);
    const invoked = this.#nextEvent();
    const before = this.reads.acknowledged;
    const shown = host.revision;
    const operation = this.#begin(request, () => `${consistency} read of ${key}`);
    const service = new ServiceCheck(at, this.#options.ghost, this.#options.probes);
    const ended = this.patient.begin(at, deadlineMs);
    // The lease counts when the read arrives. The answer may then wait for the disk.
    const hasLease = consistency === 'lease' && host.replica?.requests.readLease.isHeld === true;
    if (hasLease) this.#options.ghost.leases.checkOnlyHolder(at.id);
    // Few reads ask for their staleness, because that keeps the cluster from resting for long.
    const maxStalenessMs = [Infinity, deadlineMs / 10][invoked % 16];
    const options = { consistency, minRevision, deadlineMs, requiresLeader, keys: [key] };
    host.read({ ...options, ...(maxStalenessMs && { maxStalenessMs }) }, (grant) => {
      this.open -= 1;
      ended(grant);
      if (grant.type === 'granted') service.served();
      readAnswered(this.#options.probes, consistency, grant);
      if (grant.type === 'refused') {
        this.#end(request, operation, grant);
        seen(undefined);
        return;
      }
      const { revision, store } = grant;
      if (revision < minRevision) {
        violate('I15: a read waits for its minimum revision', `${revision} at replica ${at.id}`);
      }
      if (consistency === 'local') {
        this.reads.grantedLocally(at.id, grant, host);
        this.#seenLocally(grant, before.revision, shown < minRevision);
      } else this.reads.granted(at.id, grant, before);
      if (grant.consistency === 'lease' && !hasLease) {
        violate('I17: only the holder of a read lease reads under it', `replica ${at.id}`);
      }
      const item = this.reads.item(at.id, store, key, revision);
      if (consistency !== 'local') {
        const value = item === undefined ? null : contentName(item);
        this.#readCalls.push({ key, invoked, returned: this.#nextEvent(), value });
        this.granted += 1;
      }
      this.#end(request, operation, grant);
      seen({ store, item, revision });
    });
  }

  /** `acknowledged`: the highest revision that any client knew when the read began. */
  #seenLocally(grant: Granted, acknowledged: number, hasWaited: boolean): void {
    const { probes } = this.#options;
    const { revision, stalenessMs } = grant;
    if (revision < acknowledged) {
      probes.reached('localReadBehind');
      if (Number.isFinite(stalenessMs)) probes.reached('localReadBehindByAge');
    }
    if (hasWaited) probes.reached('readWaitedForRevision');
  }

  /**
   * Reads a page at the granted revision or an older one. The page may arrive after the replica has
   * died.
   */
  page(at: SimulatedReplica, { store, revision }: Omit<Seen, 'item'>, query: PageQuery): void {
    const { ghost, keepsHistory, probes } = this.#options;
    const isBelow = query.revision < appliedCompaction(ghost.log, at.host);
    store.page(query, (error, page) => {
      if (error !== undefined) return;
      const text = `revision ${query.revision} at replica ${at.id}`;
      if (isBelow) {
        check(page.type === 'compacted', 'I29: no page is read below a compaction', text);
        probes.reached('pageBelowCompaction');
      }
      if (page.type === 'compacted' && keepsHistory && query.revision >= ghost.historyCutAt) {
        const isGivenUp = query.revision < ghost.log.model.compactedRevision;
        check(isGivenUp, 'I29: a compaction leaves its own revision and later ones', text);
      }
      pageAnswered(probes, page, query.revision < revision);
      this.reads.page(at.id, query, page);
    });
  }

  /**
   * Call at the end: checks I14 for every write, and I16. Returns false if the search for I16
   * reached its limits.
   */
  checkAll(): boolean {
    this.#writes.checkAll();
    const { ghost, keys } = this.#options;
    const firstApplied = (slot: Slot): number | undefined => this.#firstApplied.get(slot);
    const histories = new Histories(ghost, [...keys, ...LOCK_NAMES]);
    return histories.check(this.#writes.all, this.#readCalls, firstApplied);
  }

  /** Call when a replica has applied this slot. */
  slotApplied(slot: Slot): void {
    if (!this.#firstApplied.has(slot)) this.#firstApplied.set(slot, this.#nextEvent());
  }

  #nextEvent(): number {
    this.#events += 1;
    return this.#events;
  }

  #begin({ at, client }: Call, text: () => string): number {
    const operation = this.count;
    this.count += 1;
    this.open += 1;
    const { trace } = this.#options;
    trace.note(at.id);
    if (trace.isRecording) {
      trace.record({ type: 'invoke', client, operation, replica: at.id, text: text() });
    }
    return operation;
  }

  #end({ at, client }: Call, operation: number, outcome: WriteOutcome | ReadGrant): void {
    const { trace } = this.#options;
    const { type } = outcome;
    trace.note(type.length);
    if (!trace.isRecording) return;
    const event = { type: 'return', client, operation, replica: at.id } as const;
    if (type === 'applied') {
      const { answer, slot } = outcome;
      const text = `${answer.type}, revision ${answer.revision}`;
      trace.record({ ...event, outcome: type, slot, text });
    } else if (type === 'granted') {
      trace.record({ ...event, outcome: 'read', text: `revision ${outcome.revision}` });
    } else {
      trace.record({ ...event, outcome: type, text: `${type}: ${outcome.reason}` });
    }
  }
}

/**
 * A replica serves no client if it knows of its removal from the cluster (I20), or is in an old
 * epoch (I33). Created when a request begins, to check its answer later.
 */
export class ServiceCheck {
  readonly #isRemoved: boolean;
  readonly #isOld: boolean;
  readonly #text: string;

  constructor({ host, id }: SimulatedReplica, ghost: Ghost, probes: Probes) {
    const { core } = host?.replica ?? {};
    const epoch = core?.membership.epoch ?? 0;
    const membership = epoch === 0 ? undefined : ghost.epochs.membershipOf(epoch);
    this.#isRemoved = membership !== undefined && memberOf(membership, id) === undefined;
    this.#text = `replica ${id}, epoch ${epoch}`;
    this.#isOld = membership !== undefined && levelOf(membership) < 9;
    if (this.#isRemoved) probes.reached('removedAsked');
    if (this.#isOld) probes.reached('oldEpochAsked');
  }

  served(): void {
    check(!this.#isRemoved, 'I20: a removed replica serves no client', this.#text);
    check(!this.#isOld, 'I33: no client is served in an old epoch', this.#text);
  }
}

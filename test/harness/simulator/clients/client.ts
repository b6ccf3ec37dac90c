/** One client. It pauses, sends one request to one replica, and handles the answer. */
import type { CommandAnswer } from '../../../../src/kv/answer.ts';
import { HASH_BYTES, type IdempotencyKey } from '../../../../src/kv/idempotency.ts';
import type { Condition, Operation } from '../../../../src/kv/operation.ts';
import type { WriteOutcome } from '../../../../src/replica/outcomes.ts';
import type { Detail } from '../../../../src/storage/state/state.ts';
import type { Choices } from '../choices.ts';
import { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import type { Call, Calls, Seen } from './calls.ts';
import { markedContent, markedRevision } from './content.ts';
import { PATIENT_MS, hasReplica } from './patient-calls.ts';
import { drawTransaction } from './transactions.ts';
import { type ClientHabits, drawHabits, drawRequest, type ClientRequest } from './requests.ts';

export interface ClientOptions {
  readonly number: number;
  readonly replicas: readonly SimulatedReplica[];
  readonly keys: readonly string[];
  readonly thinkMs: number;
  readonly deadlineMs: number;
  readonly random: Random;
  readonly time: VirtualTime;
  readonly choices: Choices;
  readonly calls: Calls;
  readonly leases: ReadConsistencies;
}

/** The size of keys and values in one page. */
const PAGE_BYTES = 200;
const MANY = 1_000;
/** Makes some increments negative. */
const SUBTRACTED = 3;
/** One request in so many is patient (patient-calls.ts), and another one requires a leader. */
const PATIENT_EVERY = 5;

export class Client {
  readonly #options: ClientOptions;
  readonly #habits: ClientHabits;
  /** For each key, the revision that this client last saw. */
  readonly #lastSeen = new Map<string, number>();
  #revision = 0;
  #onces = 0;
  #isStopped = false;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#habits = drawHabits(options.random, options.replicas.length);
  }

  stop(): void {
    this.#isStopped = true;
  }

  think(): void {
    const { choices, keys, random, thinkMs, time } = this.#options;
    const request = drawRequest(random, this.#habits, keys.length);
    time.after(request.think * thinkMs, () => {
      if (this.#isStopped) return;
      if (choices.makes('operation')) this.#act(request);
      else this.think();
    });
  }

  #act(request: ClientRequest): void {
    const at = this.#replica(request.at);
    if (at === undefined) this.think();
    else if (isPatient(request, at)) this.#waitPatiently(request, at);
    else if (request.kind === 'read' || request.kind === 'localRead') this.#read(request, at);
    else this.#write(request, at);
  }

  #replica(share: number): SimulatedReplica | undefined {
    const { replicas } = this.#options;
    const { home } = this.#habits;
    const up = replicas.filter((replica, index) => replica.isUp && (home ?? index) === index);
    return up[Math.floor(share * up.length)];
  }

  /** The client continues after its usual deadline, while the request still waits. */
  #waitPatiently(request: ClientRequest, at: SimulatedReplica): void {
    const { calls, leases, time } = this.#options;
    const usual = this.#callOf(request, at);
    const call = { ...usual, deadlineMs: PATIENT_MS };
    let hasGoneOn = false;
    const resume = (): void => {
      if (!hasGoneOn) this.think();
      hasGoneOn = true;
    };
    time.after(usual.deadlineMs, resume);
    if (request.kind === 'read') {
      const key = this.#keyOf(request);
      calls.read({ ...call, consistency: leases.consistency(), key, minRevision: 0 }, resume);
    } else {
      calls.write(call, this.#maker(request), (outcome) => {
        this.#learn(outcome);
        resume();
      });
    }
  }

  #write(request: ClientRequest, at: SimulatedReplica): void {
    const { calls, time } = this.#options;
    let isOver = false;
    const idempotency = this.#idempotencyOf(request);
    const call = { ...this.#callOf(request, at), idempotency };
    const giveUp = calls.write(call, this.#maker(request), (outcome) => {
      isOver = true;
      this.#learn(outcome);
      if (outcome.type !== 'applied' && request.isRetried) this.#retry(request, idempotency);
      else this.think();
    });
    if (!request.isAbandoned) return;
    time.after(request.abandonMs, () => {
      if (isOver) return;
      giveUp();
      this.think();
    });
  }

  /**
   * Sometimes a request is repeated that was answered long ago, and sometimes another request uses
   * its key.
   */
  #idempotencyOf({ isRetried, seed }: ClientRequest): IdempotencyKey | undefined {
    if (!isRetried || seed % 2 === 1) return undefined;
    const { number } = this.#options;
    this.#onces += seed % 8 === 0 && this.#onces > 0 ? 0 : 1;
    const key = `c${number}-${this.#onces}`;
    const isOther = seed % 32 === 0;
    return { key, hash: new Uint8Array(HASH_BYTES).fill(isOther ? 1 : 0) };
  }

  /**
   * Sends the same operation to any replica as a new command. The first one may still be applied.
   */
  #retry(request: ClientRequest, idempotency: IdempotencyKey | undefined): void {
    const { calls } = this.#options;
    const at = this.#replica(request.elsewhere);
    if (at === undefined || this.#isStopped) {
      this.think();
      return;
    }
    calls.write({ ...this.#callOf(request, at), idempotency }, this.#maker(request), (outcome) => {
      this.#learn(outcome);
      this.think();
    });
  }

  #callOf(request: ClientRequest, at: SimulatedReplica): Call {
    const { deadlineMs, number } = this.#options;
    return {
      client: number,
      at,
      deadlineMs: Math.max(1, Math.round(request.deadline * deadlineMs)),
      requiresLeader: request.seed % PATIENT_EVERY === 1,
    };
  }

  #maker(request: ClientRequest): (number: number) => Operation {
    const key = this.#keyOf(request);
    const { prev, bytes } = request;
    return (number) => {
      if (request.kind === 'deleteRange')
        return { type: 'deleteRange', prefix: rangeOf(request, key) };
      if (request.kind === 'transaction') return this.#transaction(request, number);
      const condition = this.#condition(request, key);
      const marked = markedCondition(condition, number);
      if (request.kind === 'delete') return { type: 'delete', key, prev, condition: marked };
      if (request.kind === 'increment') {
        return { type: 'increment', key, by: bytes - SUBTRACTED, condition: marked };
      }
      const put = { type: 'put', key, ...markedContent(number, bytes, request.isNumber) } as const;
      return request.guard === 'none' ? { ...put, prev } : { ...put, prev, condition };
    };
  }

  #transaction({ seed }: ClientRequest, number: number): Operation {
    const { keys } = this.#options;
    const seen = (key: string): number => this.#lastSeen.get(key) ?? 1;
    return drawTransaction(new Random(seed), { number, keys, seen });
  }

  #keyOf(request: ClientRequest): string {
    const { keys } = this.#options;
    return keys[request.key - 1] ?? 'k1';
  }

  #condition({ guard, revision }: ClientRequest, key: string): Condition {
    const seen = this.#lastSeen.get(key) ?? 1;
    switch (guard) {
      case 'exists':
        return { ifMatch: '*' };
      case 'absent':
        return { ifNoneMatch: '*' };
      case 'lastSeen':
        return { ifMatch: [seen] };
      case 'notLastSeen':
        return { ifNoneMatch: [seen] };
      case 'anyRevision':
        return { ifMatch: [1 + Math.floor(revision * (this.#revision + 1))] };
      default:
        return {};
    }
  }

  #learn(outcome: WriteOutcome): void {
    if (outcome.type === 'applied') this.#learnAnswer(outcome.answer);
  }

  #learnAnswer(answer: CommandAnswer): void {
    this.#revision = Math.max(this.#revision, answer.revision);
    if (answer.type === 'put' || answer.type === 'incremented') {
      this.#lastSeen.set(answer.key, answer.revision);
    }
  }

  #read(request: ClientRequest, at: SimulatedReplica): void {
    const { calls, leases } = this.#options;
    const key = this.#keyOf(request);
    const consistency = request.kind === 'localRead' ? 'local' : leases.consistency();
    const least = { none: 0, seen: this.#revision, next: this.#revision + 1 };
    const minRevision = least[request.minRevision];
    calls.read({ ...this.#callOf(request, at), consistency, key, minRevision }, (seen) => {
      if (seen !== undefined) {
        this.#revision = Math.max(this.#revision, seen.revision);
        if (seen.item !== undefined) this.#lastSeen.set(key, seen.item.revision);
        this.#look(request, at, seen);
      }
      this.think();
    });
  }

  #look(request: ClientRequest, at: SimulatedReplica, seen: Seen): void {
    if (request.page === 'none') return;
    const { calls } = this.#options;
    const { revision } = seen;
    const isPart = request.page === 'part';
    const query = {
      start: isPart ? this.#keyOf(request) : '',
      end: isPart ? 'k9' : undefined,
      revision: request.page === 'old' ? Math.floor(request.revision * (revision + 1)) : revision,
      limit: isPart ? 2 : MANY,
      maxBytes: isPart ? PAGE_BYTES : MANY * PAGE_BYTES,
    };
    calls.page(at, seen, query);
    // Once more as a list of names or of folders reads it: the detail differs from key to key.
    const detailOf = (key: string): Detail =>
      DETAILS[(request.seed + key.charCodeAt(key.length - 1)) % DETAILS.length] ?? 'item';
    calls.page(at, seen, { detailOf, ...query });
  }
}

const DETAILS: readonly Detail[] = ['name', 'facts', 'name', 'facts', 'item'];

function isPatient({ kind, seed }: ClientRequest, at: SimulatedReplica): boolean {
  return seed % PATIENT_EVERY === 0 && kind !== 'localRead' && hasReplica(at);
}

/** Adds a condition that is always met and identifies the write. */
function markedCondition({ ifMatch, ifNoneMatch }: Condition, number: number): Condition {
  const others = typeof ifNoneMatch === 'object' ? ifNoneMatch : [];
  const guard = ifMatch === undefined ? {} : { ifMatch };
  return { ...guard, ifNoneMatch: [...others, markedRevision(number)] };
}

/** All keys, or those that begin with this one. */
function rangeOf({ revision }: ClientRequest, key: string): string {
  return revision < 0.5 ? 'k' : key;
}

/** Decides which reads ask for lease consistency. It has its own random stream. */
export class ReadConsistencies {
  readonly #random: Random;
  readonly #share: number;

  constructor(random: Random, share: number) {
    this.#random = random;
    this.#share = share;
  }

  /** The consistency of the next read. */
  consistency(): 'linearizable' | 'lease' {
    return this.#share > 0 && this.#random.chance(this.#share) ? 'lease' : 'linearizable';
  }
}

/**
 * `synod/paxos`: the Multi-Paxos core that the server runs, for a state machine of your own. It has
 * no clock, disk or network: `step` takes an input, and returns the effects that you execute. See
 * docs/guide/embedding.md for the rules. Read leases and membership changes are not supported.
 */
import { type Ballot, isHigher, type ReplicaId, ZERO_BALLOT } from '../paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../paxos/command.ts';
import { startCore, step } from '../paxos/core.ts';
import { DEFAULT_CORE_LIMITS } from '../paxos/core-limits.ts';
import {
  type CoreState,
  leaderOf,
  NOTHING_RECOVERED,
  type Recovered,
} from '../paxos/core-state.ts';
import type { Effect as CoreEffect, Input as CoreInput, LogRecord } from '../paxos/effects.ts';
import { canPropose } from '../paxos/phase2.ts';
import { majorities, MAX_MEMBERS, type Membership } from '../paxos/membership.ts';
import type { Message, Status } from '../paxos/messages.ts';
import { checkPaxosOptions, checkRecord, inputCheckOf } from './paxos-checks.ts';

export type { Ballot, Command, LogRecord, Message, ReplicaId, Slot };

type InputType =
  | 'message'
  | 'propose'
  | 'read'
  | 'applied'
  | 'fetchProgress'
  | 'fetched'
  | 'snapshotFailed'
  | 'trimmed'
  | 'transfer'
  | 'linkClosed';

export type Input =
  /** A clock tick. At 10 ms per tick, an unresponsive leader is replaced after about 400 ms. */
  { readonly type: 'tick' } | Extract<CoreInput, { readonly type: InputType }>;

export type Effect = Exclude<CoreEffect, { readonly type: 'epochEnded' }>;

export interface PaxosOptions {
  readonly self: ReplicaId;
  /** The ids of all replicas, starting at 1. Every replica must use the same, fixed list. */
  readonly members: readonly ReplicaId[];
  /** After a restart: the durable records of all `write` effects, oldest first. */
  readonly records?: Iterable<LogRecord>;
  /** After a restart: the last slot that your durable state contains. */
  readonly appliedUpTo?: Slot;
  /** After a restart: the highest slot that was trimmed from your log or replaced by a snapshot. */
  readonly trimmedUpTo?: Slot;
}

/** How often a replica tells its peers how far it has got. */
const STATUS_TICKS = 20;

export class Paxos {
  readonly #core: CoreState;
  readonly #checkInput: (input: unknown) => void;
  #ticks = 0;

  constructor(options: PaxosOptions) {
    checkPaxosOptions(options);
    const { members, self } = options;
    const isList = members.every(isId) && new Set(members).size === members.length;
    if (!isList || members.length > MAX_MEMBERS || !members.includes(self)) {
      throw new TypeError(
        `members must be up to ${MAX_MEMBERS} different whole numbers from 1, and include self`,
      );
    }
    this.#checkInput = inputCheckOf(members);
    // Ignore the startup effects: no slot above `appliedUpTo` is known to be chosen yet.
    this.#core = startCore({
      self,
      membership: membershipOf(members),
      limits: DEFAULT_CORE_LIMITS,
      recovered: recoveredFrom(options),
      seed: self,
      firstNonce: 0,
      nowMs: 0,
    }).core;
  }

  /** The leader, as far as this replica knows. */
  get leader(): ReplicaId | undefined {
    return leaderOf(this.#core);
  }

  /** Whether this replica leads, and has room for another proposal. */
  get canPropose(): boolean {
    return canPropose(this.#core);
  }

  /** Processes one input. Returns effects, such as disk writes, that you must execute in order. */
  step(input: Input): Effect[] {
    this.#checkInput(input);
    if (input.type === 'applied' && input.upTo > this.#core.learner.chosenUpTo) {
      throw new RangeError(`step: slot ${input.upTo} cannot be applied, because it is not chosen`);
    }
    if (input.type === 'propose' && !this.canPropose) {
      throw new Error('this replica cannot propose now: check canPropose first');
    }
    const whole = input.type === 'tick' ? { ...input, diskStalled: false } : input;
    const effects = step(this.#core, 0, whole).filter((effect) => effect.type !== 'epochEnded');
    if (input.type !== 'tick') return effects;
    this.#ticks += 1;
    return this.#ticks % STATUS_TICKS === 0 ? [...effects, ...sendStatus(this.#core)] : effects;
  }
}

/**
 * The core leaves status messages to its driver. Without them, a leader would never learn that
 * slots are chosen which its peers have trimmed, because they do not vote for those again.
 */
function sendStatus({ acceptor, learner, membership, self }: CoreState): Effect[] {
  const message: Status = {
    type: 'status',
    epoch: membership.epoch,
    promised: acceptor.promised,
    chosenUpTo: learner.chosenUpTo,
    appliedUpTo: learner.appliedUpTo,
    floor: acceptor.floor,
    // Only the server reads the rest.
    stateHash: '',
    revision: 0,
    version: '',
    suspect: false,
    disk: 'ok',
    known: [],
  };
  const peers = membership.members.filter(({ id }) => id !== self);
  return peers.map(({ id }) => ({ type: 'send', to: id, message, after: 0 }));
}

function isId(id: number): boolean {
  return Number.isInteger(id) && id >= 1;
}

function membershipOf(ids: readonly ReplicaId[]): Membership {
  const nothing = '0'.repeat(32);
  const member = { incarnation: nothing, role: 'voter', peerUrl: '', clientUrl: '' } as const;
  return {
    clusterId: nothing,
    epoch: 1,
    members: ids.toSorted((a, b) => a - b).map((id) => ({ id, ...member })),
    quorums: majorities(ids.length),
    // Pin the cluster level, so that features of later levels do not affect library users.
    level: 8,
  };
}

function recoveredFrom(options: PaxosOptions): Recovered {
  const { appliedUpTo = 0, records = [], trimmedUpTo = 0 } = options;
  if (appliedUpTo > 0 && options.records === undefined) {
    throw new TypeError('Paxos: a restart needs records too, or this replica breaks its promises');
  }
  if (trimmedUpTo > appliedUpTo) throw new TypeError('trimmedUpTo must not be above appliedUpTo');
  let promised = ZERO_BALLOT;
  const open = new Map<Slot, EpochProposal>();
  for (const record of records) {
    checkRecord(record);
    if (isHigher(record.ballot, promised)) promised = record.ballot;
    if (record.type === 'accepted' && record.slot > appliedUpTo) open.set(record.slot, record);
  }
  return {
    ...NOTHING_RECOVERED,
    promised,
    highestRound: promised.round,
    chosenUpTo: appliedUpTo,
    appliedUpTo,
    floor: trimmedUpTo,
    proposals: [...open.values()].toSorted((a, b) => a.slot - b.slot),
  };
}

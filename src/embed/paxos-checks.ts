/**
 * Validates the arguments passed to `synod/paxos`. The core trusts its input, so a wrong field name
 * or type could lose Paxos promises or be silently ignored.
 */
import {
  check,
  checkOptions,
  isBytes,
  kind,
  type Kind,
  type Kinds,
  oneOf,
} from '../client/arguments.ts';
import { isObject } from '../client/json.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Message } from '../paxos/messages.ts';

/** The required fields of each variant of a tagged union. */
type Shapes<Type extends string = string> = Readonly<Record<Type, Kinds>>;

const UNCHANGED = 'as the core gave it (v8.serialize keeps its bytes, and JSON does not)';

const COUNT = kind(
  'a whole number from 0',
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
);
const BYTES = kind('a Uint8Array', isBytes);
const BALLOT = kind('a ballot', (value) => has(value, { round: COUNT, leader: COUNT }));
const COMMAND = kind(
  `a command ${UNCHANGED}`,
  (value) => has(value, { type: oneOf('noop') }) || has(value, { bytes: BYTES }),
);
const PROPOSAL = { slot: COUNT, ballot: BALLOT, command: COMMAND };
const IN_BALLOT = { epoch: COUNT, ballot: BALLOT };
const RECORDS: Shapes = { promised: IN_BALLOT, accepted: { epoch: COUNT, ...PROPOSAL } };
const FETCHED = listOf({ epoch: COUNT, ...PROPOSAL });

const MESSAGES: Shapes<Message['type']> = {
  checkCampaign: IN_BALLOT,
  campaignChecked: IN_BALLOT,
  prepare: { from: COUNT, ...IN_BALLOT },
  promise: { accepted: listOf(PROPOSAL), ...IN_BALLOT },
  accept: { epoch: COUNT, ...PROPOSAL },
  accepted: { slot: COUNT, ...IN_BALLOT },
  rejected: IN_BALLOT,
  announce: IN_BALLOT,
  heartbeat: IN_BALLOT,
  heard: IN_BALLOT,
  confirmLeader: IN_BALLOT,
  leaderConfirmed: IN_BALLOT,
  readIndex: { epoch: COUNT },
  readIndexed: IN_BALLOT,
  confirmRead: IN_BALLOT,
  readConfirmed: IN_BALLOT,
  leaseReturned: { epoch: COUNT },
  handOver: IN_BALLOT,
  takeOver: IN_BALLOT,
  status: { epoch: COUNT, chosenUpTo: COUNT },
  epochEnded: { epoch: COUNT },
};

export function checkPaxosOptions(options: unknown): void {
  const required = { self: COUNT, members: kind('an array of ids', Array.isArray) };
  const records = kind('an array or another iterable', (value) => Symbol.iterator in Object(value));
  checkOptions('Paxos', options, { ...required, records, appliedUpTo: COUNT, trimmedUpTo: COUNT });
  checkFields('Paxos: options', options, required);
}

export function checkRecord(record: unknown): void {
  checkUnion('Paxos: record', record, RECORDS);
}

/** Returns a validator for the input of `step`, for a cluster with these members. */
export function inputCheckOf(members: readonly ReplicaId[]): (input: unknown) => void {
  const ids = new Set<unknown>(members);
  const from = kind(`one of the numbers ${members.join(', ')}`, (id) => ids.has(id));
  const inputs: Shapes = {
    tick: {},
    message: { from },
    propose: { bytes: BYTES },
    read: { nonce: kind('a number', Number.isFinite) },
    applied: { upTo: COUNT },
    fetchProgress: { from },
    fetched: { from },
    snapshotFailed: { from },
    trimmed: { upTo: COUNT },
    transfer: { to: from },
    linkClosed: { peer: from },
  };
  // Reject unknown fields in a `fetched` input: a misspelt one would look like a failed fetch.
  const fetched = { type: oneOf('fetched'), from, proposals: FETCHED, floor: COUNT };
  return (input) => {
    const type = checkUnion('step: input', input, inputs);
    if (type === 'fetched') checkOptions('step', input, fetched, 'field');
    if (type === 'message') checkUnion('step: input.message', fieldOf(input, 'message'), MESSAGES);
  };
}

/** Validates a member of a tagged union, and returns its `type`. */
function checkUnion(what: string, value: unknown, shapes: Shapes): string {
  const type = String(fieldOf(value, 'type'));
  const shape = Object.hasOwn(shapes, type) ? shapes[type] : undefined;
  if (shape === undefined) {
    const types = Object.keys(shapes).join(', ');
    throw new TypeError(`${what} must be an object whose type is one of ${types}`);
  }
  checkFields(what, value, shape);
  return type;
}

function checkFields(what: string, value: unknown, kinds: Kinds): void {
  for (const [name, wanted] of Object.entries(kinds))
    check(`${what}.${name}`, fieldOf(value, name), wanted);
}

function listOf(kinds: Kinds): Kind {
  const wanted = `an array of accepted records, each ${UNCHANGED}`;
  return kind(wanted, (list) => Array.isArray(list) && list.every((one) => has(one, kinds)));
}

function has(value: unknown, kinds: Kinds): boolean {
  return Object.entries(kinds).every(([name, { accepts }]) => accepts(fieldOf(value, name)));
}

function fieldOf(value: unknown, name: string): unknown {
  return isObject(value) ? value[name] : undefined;
}

/** etcd's Election service. An election is a lock (queue-keys.ts) whose keys have values. */
import type { Key } from '../../kv/key.ts';
import type { Action, Guard, Transaction } from '../../kv/transactions/transaction.ts';
import { CODE, Failure, FAILURES } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import { bytesOf, checkedKeyOf, CONTENT_TYPE, keyValueOf } from '../keys.ts';
import type { Incoming } from '../protocol/messages.ts';
import type { RequestOf } from '../protocol/methods.ts';
import { contend } from './contender.ts';
import { Observer } from './observer.ts';
import { createdAt, prefixOf } from './queue-keys.ts';
import { readHead } from './queue-reader.ts';

const NO_LEADER = new Failure(CODE.unknown, 'election: no leader');
const NOT_LEADER = new Failure(CODE.unknown, 'election: not leader');
const NO_LEADER_KEY = new Failure(CODE.unknown, '"leader" field must be provided');

export function electionService(): Handlers {
  return {
    Campaign: campaign,
    Proclaim: proclaim,
    Leader: leader,
    Observe: observe,
    Resign: resign,
  };
}

function campaign(request: RequestOf<'Campaign'>, call: CallOf<'Campaign'>): void {
  contend(call, request, ({ createRevision, key, lease, revision }) => {
    const won = { name: request.name, key: bytesOf(key), rev: createRevision, lease };
    call.respond({ header: call.header(revision), leader: won });
  });
}

function proclaim(request: RequestOf<'Proclaim'>, call: CallOf<'Proclaim'>): void {
  const { value } = request;
  const claim = claimOf(request.leader);
  if (claim instanceof Failure) return call.fail(claim);
  if (value.length > call.port.limits.valueBytes) return call.fail(FAILURES.tooLarge);
  const { key } = claim;
  const put = { type: 'put', key, value, contentType: CONTENT_TYPE, keepLifetime: true } as const;
  call.write(whileClaimed(claim, put), (answer) => {
    if (answer.type !== 'transaction') throw new Error(`unexpected answer: ${answer.type}`);
    if (answer.succeeded) call.respond({ header: call.header(answer.revision) });
    else call.fail(NOT_LEADER);
  });
}

/** Gives up leadership. Succeeds even if the caller is no longer the leader. */
function resign(request: RequestOf<'Resign'>, call: CallOf<'Resign'>): void {
  const claim = claimOf(request.leader);
  if (claim instanceof Failure) return call.fail(claim);
  call.write(whileClaimed(claim, { type: 'delete', key: claim.key }), ({ revision }) => {
    call.respond({ header: call.header(revision) });
  });
}

function leader({ name }: RequestOf<'Leader'>, call: CallOf<'Leader'>): void {
  const prefix = prefixOf(name);
  if (prefix instanceof Failure) return call.fail(prefix);
  const freshness = { consistency: call.port.api.defaultConsistency };
  readHead(call, { prefix, freshness }, (view) => {
    if (view instanceof Failure) return call.fail(view);
    const { first, revision } = view;
    if (first === undefined) return call.fail(NO_LEADER);
    call.respond({ header: call.header(revision), kv: keyValueOf(first.key, first.item) });
  });
}

function observe({ name }: RequestOf<'Observe'>, call: CallOf<'Observe'>): void {
  const prefix = prefixOf(name);
  if (prefix instanceof Failure) call.fail(prefix);
  else new Observer(call, prefix).start();
}

/** A client's claim to leadership: its key, and the revision at which it created the key. */
interface Claim {
  readonly key: Key;
  readonly revision: number;
}

function claimOf(given: Incoming<'LeaderKey'> | null): Claim | Failure {
  if (given === null) return NO_LEADER_KEY;
  const key = checkedKeyOf(given.key);
  if (key instanceof Failure) return key;
  return { key, revision: Number.isSafeInteger(given.rev) ? Math.max(0, given.rev) : 0 };
}

function whileClaimed({ key, revision }: Claim, action: Action): Transaction {
  const exists: Guard = { type: 'exists', key, operand: true };
  const guards = [exists, createdAt(key, revision)];
  return { type: 'transaction', guards, whenMet: [action], otherwise: [] };
}

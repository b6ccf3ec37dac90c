/** Serves a transaction that writes nothing as a read, which costs no slot and holds up no write. */
import { mayPropose, type Right } from '../../api/access/rights.ts';
import { RESULT_BYTES } from '../../api/admission/memory-estimates.ts';
import { loadLeases } from '../../api/item-leases.ts';
import type { ActionResult, KeptAnswer } from '../../kv/answer.ts';
import type { Item } from '../../kv/item.ts';
import { hasAction, type Transaction } from '../../kv/transactions/transaction.ts';
import type { HttpExchange } from '../exchange.ts';
import { readWith } from '../request/consistency.ts';
import { prefersLeader } from '../request/prefer-header.ts';
import { write, type WriteOptions } from '../request/write.ts';
import { whenRoom, writeWhenRoom } from '../response/backpressure.ts';
import { type Done, notDone, replyOfAnswer } from '../response/outcome.ts';

interface Request {
  readonly operation: Transaction;
  readonly wanted: WriteOptions;
  readonly done: (answer: Done) => void;
}

const writesKeys: Right = (rules) =>
  rules.some((rule) => rule.allow === 'write' && ('keys' in rule || 'range' in rule));

/** A caller that may write no key gets no slot, even if it asks for what only a slot can give. */
export function readOrWrite(exchange: HttpExchange, request: Request): void {
  const { caller, headers } = exchange;
  const { done, operation, wanted } = request;
  const right = mayPropose({ operation, fence: headers.fence });
  // The write path makes sure that the right is missing, and refuses.
  if (!caller.has(right)) return writeWhenRoom(exchange, operation, wanted, done);
  const asksForSlot =
    wanted.trace || (headers.idempotencyKey ?? headers.fence ?? wanted.note) !== undefined;
  const writes = hasAction(operation, ({ type }) => type !== 'get' && type !== 'list');
  if (writes || (asksForSlot && caller.has(writesKeys))) propose(exchange, request);
  else read(exchange, request, right);
}

function propose(exchange: HttpExchange, { done, operation, wanted }: Request): void {
  const { context, headers } = exchange;
  const { deadlineMs } = wanted;
  context.capacity.transactions.checkBudget(exchange, { operation, deadlineMs }, (refusal) => {
    if (refusal === undefined) return writeWhenRoom(exchange, operation, wanted, done);
    if (refusal.type === 'notApplied') return exchange.refuse(notDone(refusal.reason));
    const reply = replyOfAnswer(refusal);
    if (reply.type === 'done') throw new Error('a refusal is no result');
    // Only the log knows what became of an earlier attempt.
    const undecided = { outcome: 'unknown', attempt: 'not_applied' };
    exchange.refuse(reply.problem.with(headers.idempotencyKey === undefined ? {} : undecided));
  });
}

function read(exchange: HttpExchange, { done, operation, wanted }: Request, right: Right): void {
  const { caller, context, headers } = exchange;
  const { capacity, defaultConsistency: consistency } = context;
  const { deadlineMs } = wanted;
  const finish = (answer: Done): void => capacity.turns.soon(() => done(answer));
  const respond = (answer: KeptAnswer): void => {
    if (!caller.has(right)) return write(exchange, operation, wanted, finish);
    if (wanted.trace) exchange.trace(null);
    const reply = replyOfAnswer(answer);
    if (reply.type === 'done') finish(reply.answer);
    else exchange.refuse(reply.problem, reply.revision);
  };
  const requiresLeader = prefersLeader(exchange);
  const options = { consistency, deadlineMs, maxStalenessMs: Infinity, requiresLeader };
  const asked = { operation, fence: headers.fence, deadlineMs };
  whenRoom(exchange, { bytes: RESULT_BYTES, deadlineMs }, () =>
    readWith(exchange, options, () =>
      capacity.transactions.read(exchange, asked, (answer) => {
        const { store } = context.replica;
        if (answer.type === 'notApplied') return exchange.refuse(notDone(answer.reason));
        if (answer.type !== 'transaction' || store === undefined) return respond(answer);
        loadLeases(store, answer.results.flatMap(itemsIn), (error) => {
          if (error === undefined) respond(answer);
          else exchange.refuse(notDone('notReady'));
        });
      }),
    ),
  );
}

function itemsIn(result: ActionResult): readonly { readonly item?: Item | undefined }[] {
  if (result.type === 'transaction') return result.results.flatMap(itemsIn);
  if (result.type === 'listed') return result.items;
  return result.type === 'got' && result.item !== null ? [{ item: result.item }] : [];
}

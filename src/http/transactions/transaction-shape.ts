/** Checks a body against `transactionSchema` part by part. All at once would stall the replica. */
import { z } from 'zod';
import { mapInSteps, type Steps } from '../../api/admission/turns.ts';
import { checked } from '../request/body.ts';
import {
  type ActionJson,
  actionSchema,
  guardSchema,
  innerTransactionSchema,
  type TransactionJson,
  transactionSchema,
} from './schemas.ts';

type Path = readonly (string | number)[];

const ACTIONS_IN_STEP = 256;

const parts = z.array(z.unknown());
// oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
const LISTS = { then: parts, if: parts.optional(), else: parts.optional() };
const OUTER = transactionSchema.extend(LISTS);
const INNER = innerTransactionSchema.extend(LISTS);

export function* checkTransaction(body: unknown): Steps<TransactionJson> {
  let count = 0;

  function* checkActions(list: readonly unknown[], path: Path): Steps<readonly ActionJson[]> {
    const actions: ActionJson[] = [];
    for (const [at, json] of list.entries()) {
      const place = [...path, at];
      if (isInner(json))
        actions.push({ op: 'txn', ...(yield* checkLists(checked(INNER, json, place), place)) });
      else actions.push(checked(actionSchema, json, place));
      if ((count += 1) % ACTIONS_IN_STEP === 0) yield;
    }
    return actions;
  }

  function* checkLists(json: z.infer<typeof OUTER>, path: Path): Steps<TransactionJson> {
    const then = yield* checkActions(json.then, [...path, 'then']);
    const guards = yield* mapInSteps([...(json.if ?? []).entries()], ([at, guard]) =>
      checked(guardSchema, guard, [...path, 'if', at]),
    );
    const otherwise = json.else && (yield* checkActions(json.else, [...path, 'else']));
    // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
    return { if: guards, then, else: otherwise, note: json.note };
  }

  return yield* checkLists(checked(OUTER, body), []);
}

function isInner(json: unknown): boolean {
  return typeof json === 'object' && json !== null && 'op' in json && json.op === 'txn';
}

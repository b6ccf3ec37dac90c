/** Who sent a command of the log, why, and what became of it. */
import { mayDo } from '../../kv/access/access-check.ts';
import {
  mayReadAccess,
  mayReadRange,
  mayWriteKey,
  mayWritePrefix,
  type Rules,
} from '../../kv/access/rules.ts';
import { authorshipOf } from '../../kv/authorship.ts';
import type { ClientCommand, Operation } from '../../kv/operation.ts';
import type { Action } from '../../kv/transactions/transaction.ts';
import type { CommandResult } from '../../replica/log/command-results.ts';
import { authorJson, textOf } from '../keys/authors.ts';
import { replyOfAnswer } from '../response/outcome.ts';

/**
 * For a caller who may see the command. The rules are those of the history: a name is shown to
 * those who may write there or read `access`, and a note to those who may read all that changes.
 */
export function originFields(
  command: ClientCommand,
  rules: Rules | undefined,
  hasHistory: boolean,
): object {
  const { by, note, operation } = command;
  const authorship = by && authorshipOf(command);
  const mayKnowName = rules === undefined || mayReadAccess(rules) || mayWrite(rules, operation);
  const author = authorship && authorJson(authorship, mayKnowName);
  if (note === undefined || !hasHistory || !mayReadEffects(rules, operation)) return { author };
  return { author, [operation.type === 'lockAcquire' ? 'process' : 'note']: textOf(note) };
}

/** The end of a lease or a lock deletes keys that its command does not name. */
function mayReadEffects(rules: Rules | undefined, { type }: Operation): boolean {
  if (rules === undefined || (type !== 'leaseRevoke' && type !== 'lockRelease')) return true;
  return mayReadRange(rules, { start: '', end: undefined }) === 'all';
}

function mayWrite(rules: Rules, operation: Operation | Action): boolean {
  if (operation.type === 'transaction')
    return [...operation.whenMet, ...(operation.otherwise ?? [])].some((one) =>
      mayWrite(rules, one),
    );
  if (operation.type === 'get') return false;
  if ('key' in operation) return mayWriteKey(rules, operation.key);
  if (operation.type === 'deleteKeys') return mayWriteKey(rules, operation.start);
  if (operation.type === 'deleteRange' || operation.type === 'deletePrefix')
    return mayWritePrefix(rules, operation.prefix);
  return operation.type === 'lockAcquire' || operation.type === 'lockRelease'
    ? mayDo(rules, { operation })
    : false;
}

/** A refusal has only its code: its details may name what the caller may not read. */
export function resultFields(result: CommandResult | undefined): object {
  if (result?.type !== 'refused') return { result: result?.type };
  // Only the etcd port changes users and roles, and its errors have no codes of this API.
  if (result.answer.type === 'usersRefused') return { result: 'refused', code: 'access_refused' };
  const reply = replyOfAnswer(result.answer);
  return reply.type === 'done'
    ? { result: 'done' }
    : { result: 'refused', code: reply.problem.code };
}

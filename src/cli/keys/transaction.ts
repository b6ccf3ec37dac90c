/** `synod txn`: runs a transaction given as JSON. */
import { ConditionFailed } from '../../client/client.ts';
import { subjectOf } from '../../client/command-text.ts';
import { isObject, type JsonObject, listIn, objectOf } from '../../client/json.ts';
import type { Truncated } from '../../client/routes/kv.ts';
import { readJson } from '../../config/handwritten-json.ts';
import type { Call } from '../command-tree.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { readTextFile } from '../input.ts';
import type { Output } from '../output.ts';
import { shownValue } from './get.ts';
import { shownKey } from './key-argument.ts';
import { fenceOf, type WriteOptions } from './write-options.ts';

export async function transaction(call: Call<WriteOptions>): Promise<void> {
  const { args, options, session } = call;
  const text = await readTextFile(args[0] ?? '');
  const wanted = parse(text);
  const startMs = performance.now();
  const fence = fenceOf(options.fence);
  const write = { idempotencyKey: options.idempotencyKey, undone: 'nothing was changed' };
  const result = await refusing(wanted, () =>
    session.write(write, ({ kv }, given) => kv.txn(text, { fence, ...given })),
  );
  const json = objectOf(result);
  if (session.isJson) session.out.json(result);
  if ('truncated' in result) return replayed(call, wanted, result, startMs);
  if (session.isJson) return;
  session.out.done(result.revision, startMs, branchOf(json));
  session.out.pairs(linesOf(wanted, json, session.out));
}

/** A retry gets no results if they were too large to store. That fails a branch that reads. */
function replayed(
  { session }: Call<WriteOptions>,
  wanted: JsonObject,
  { revision, succeeded }: Truncated,
  startMs: number,
): void {
  const lost = 'its results were too large to keep for a retry';
  const branch = branchOf({ succeeded });
  if (succeeded === undefined || listIn(wanted, branch).some(returnsData)) {
    const what = succeeded === undefined ? 'the transaction' : `the branch "${branch}"`;
    throw new CommandError(
      EXIT.failed,
      `${what} was applied in revision ${revision}, but ${lost}`,
      [`do not run it again; read the keys with --revision ${revision}`],
    );
  }
  if (!session.isJson) session.out.done(revision, startMs, branch);
  session.out.note(`The transaction was applied; ${lost}.`);
}

function returnsData(action: unknown): boolean {
  const { op, prev } = objectOf(action);
  return prev === true || !/^(?:put|delete)/.test(String(op));
}

function parse(text: string): JsonObject {
  const read = readJson(text);
  if (read.type === 'wrong')
    throw new UsageError(read.isRepeatedName ? read.why : `this ${read.why}`);
  if (isObject(read.value)) return read.value;
  throw new UsageError('a transaction is a JSON object: {"if":[...],"then":[...],"else":[...]}');
}

/** Names the guards that did not hold. */
async function refusing<T>(wanted: JsonObject, send: () => Promise<T>): Promise<T> {
  try {
    return await send();
  } catch (error) {
    const reason = error instanceof CommandError ? error.cause : error;
    if (!(reason instanceof ConditionFailed) || reason.failed.length === 0) throw error;
    const guards = Array.isArray(wanted['if']) ? wanted['if'] : [];
    const failed = reason.failed.map((at) => JSON.stringify(guards[at]));
    throw new CommandError(
      EXIT.conditionFailed,
      `nothing was changed: ${failed.length === 1 ? 'a guard does' : `${failed.length} guards do`} not hold`,
      failed,
    );
  }
}

type Line = readonly [what: string, result: string];

function branchOf(done: JsonObject): 'then' | 'else' {
  return done['succeeded'] === true ? 'then' : 'else';
}

/** Formats one line per action, with nested actions and previous values indented below it. */
function linesOf(wanted: JsonObject, done: JsonObject, out: Output): readonly Line[] {
  const actions = wanted[branchOf(done)];
  return listIn(done, 'results').flatMap((result, at): readonly Line[] => {
    const action = objectOf(Array.isArray(actions) ? actions[at] : undefined);
    if (result === null) return [[actionText(action), 'does not exist']];
    const json = objectOf(result);
    const inner = action['op'] === 'txn' ? linesOf(action, json, out) : previousLines(json, out);
    const indented = inner.map(([what, text]): Line => [`  ${what}`, text]);
    return [[actionText(action), resultText(action['op'], json, out)], ...indented];
  });
}

function actionText(action: JsonObject): string {
  const op = String(action['op']);
  if ('key' in action || 'key64' in action) return `${op} ${shownKey(action)}`;
  return `${op} ${subjectOf(action) ?? ''}`.trimEnd();
}

function resultText(op: unknown, json: JsonObject, out: Output): string {
  if (op === 'txn') return branchOf(json);
  if (op === 'get') return shownValue(json, out);
  if (op === 'incr') return String(json['value']);
  if (op === 'put') return json['created'] === true ? 'created' : 'replaced';
  if (op !== 'list') return `${String(json['deleted'])} deleted`;
  const { count, items } = json;
  return JSON.stringify(items) + (typeof count === 'number' ? ` of ${count}` : '');
}

function previousLines({ prev }: JsonObject, out: Output): readonly Line[] {
  const items = [prev].flat().filter(isObject);
  return items.map((item) => [`was ${shownKey(item)}`, shownValue(item, out)]);
}

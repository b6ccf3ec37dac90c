/** `synod del`: deletes keys by name, prefix or range. */
import { type Range, SynodError } from '../../client/client.ts';
import { isObject, listIn, numberIn, objectOf } from '../../client/json.ts';
import { keyField } from '../../client/names.ts';
import { keyHints, noteWildcard } from './meant-prefix.ts';
import type { Call } from '../command-tree.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { endBy } from '../../process/first-process.ts';
import { flagOf, refuseBeside } from '../option-pairs.ts';
import { Progress } from '../progress.ts';
import type { Session } from '../session.ts';
import { type KeyOptions, keyArgument, keyWords } from './key-argument.ts';
import { explained } from './explained-refusal.ts';
import { conditionsOf, fenceOf, type WriteOptions } from './write-options.ts';

export interface DeleteOptions extends KeyOptions, WriteOptions {
  readonly all?: boolean;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly yes?: boolean;
}

/** A longer timeout for range deletes, since deleting a million keys can exceed the default. */
const RANGE_TIMEOUT_MS = 60_000;
/** Maximum keys per transaction when deleting in batches. */
const STEP_KEYS = 1000;
/** The batch size halves when a batch is rejected, and grows by this factor after a success. */
const STEP_GROWTH = 1.1;

export async function del(call: Call<DeleteOptions>): Promise<void> {
  const { args, options } = call;
  const bounds = (['prefix', 'start', 'end'] as const).filter(
    (name) => options[name] !== undefined,
  );
  const flag = options.all === undefined ? bounds[0] : 'all';
  if (flag !== undefined) {
    if (args.length > 0) throw new UsageError(`give keys or --${flag}, not both`);
    refuseBeside(options, 'key64', [flag]);
    if (options.ifRevision !== undefined || options.ifAbsent === true) {
      throw new UsageError(`a condition needs a single key; --${flag} has none`);
    }
    refuseBeside(options, 'all', ['prefix', 'start', 'end']);
    const range = Object.fromEntries(bounds.map((name) => [name, options[name]]));
    return deleteRange(call, flag === 'all' ? { prefix: '' } : range);
  }
  if (args.length === 0) throw new UsageError('the key is missing: give KEY..., or --prefix P');
  return args.length === 1 ? deleteOne(call, args[0] ?? '') : deleteSeveral(call);
}

async function deleteOne({ options, session }: Call<DeleteOptions>, key: string): Promise<void> {
  const [target, conditions] = [keyArgument(key, options), conditionsOf(options)];
  const check = ['get', ...keyWords(key, options), '--meta'];
  const write = { idempotencyKey: options.idempotencyKey, undone: 'not deleted', check };
  const startMs = performance.now();
  const hints = keyHints({ session }, 'del', key);
  const result = await explained({ key, hints, undone: write.undone, options }, () =>
    session.write(write, ({ kv }, call) => kv.delete(target, { ...conditions, ...call })),
  );
  if (session.isJson) return session.out.json(result);
  session.out.done(result.revision, startMs);
}

/** Builds the JSON of a transaction that deletes `keys`. Each has a `key` or `key64` field. */
function deletionOf(keys: readonly object[]): string {
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  return JSON.stringify({ then: keys.map((key) => ({ op: 'delete', ...key })) });
}

/** Deletes several keys atomically, in one revision. */
async function deleteSeveral({ args, options, session }: Call<DeleteOptions>): Promise<void> {
  if (options.ifRevision !== undefined || options.ifAbsent === true) {
    throw new UsageError('a condition needs a single key', 'for several keys:  synod txn');
  }
  const keys = [...new Set(args)].map((key) => keyArgument(key, options));
  await session.confirm(`Delete ${keys.length} keys?`, options);
  const startMs = performance.now();
  const write = { idempotencyKey: options.idempotencyKey, undone: 'not deleted' };
  const fence = fenceOf(options.fence);
  const result = await session.write(write, ({ kv }, call) =>
    kv.txn(deletionOf(keys.map(keyField)), { fence, ...call }),
  );
  const results = 'results' in result ? result.results : undefined;
  if (results?.some(isDeletion) === true) noteUndo(session, [`${result.revision}`]);
  if (session.isJson) return session.out.json(result);
  const deleted = listIn(objectOf(result), 'results').filter(isDeletion);
  if (deleted.length === 0) throw new CommandError(EXIT.noKey, 'none of these keys exists');
  session.out.done(result.revision, startMs, `${deleted.length} deleted`);
}

function isDeletion(result: unknown): boolean {
  return isObject(result) && result['deleted'] === 1;
}

function noteUndo({ out }: Session, words: readonly string[]): void {
  out.note(`To undo this:  ${out.command('undo', ...words)}`);
}

function flagsOf(options: object): readonly string[] {
  const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== '');
  return given.map(([name, value]) => `${flagOf(name)}=${value}`);
}

async function deleteRange(call: Call<DeleteOptions>, range: Range): Promise<void> {
  const { options, session } = call;
  const timeoutMs = session.hasDefaultTimeout ? RANGE_TIMEOUT_MS : session.timeoutMs;
  const wanted = { all: options.all, fence: fenceOf(options.fence), timeoutMs };
  if (options.yes !== true && !session.isCurl) {
    const { count } = await session.read(({ kv }, given) => kv.count(range, given));
    if (count === 0) noteWildcard(call, 'del', range.prefix);
    const keys = count === 1 ? '1 key' : `${count.toLocaleString('en')} keys`;
    await session.confirm(`Delete ${keys}, ${rangeText(range)}?`, options);
  }
  const startMs = performance.now();
  const write = { idempotencyKey: options.idempotencyKey, undone: 'not deleted' };
  const result = await session
    .write(write, ({ kv }, given) => kv.deleteRange(range, { ...wanted, ...given }))
    .catch((error: unknown) => {
      if (isTooLarge(error)) return undefined;
      throw error;
    });
  if (result === undefined) return deleteInSteps(call, range);
  if ('deleted' in result && result.deleted > 0) noteUndo(session, [`${result.revision}`]);
  else if (options.yes === true) noteWildcard(call, 'del', range.prefix);
  if (session.isJson) return session.out.json(result);
  const deleted = `${numberIn(objectOf(result), 'deleted').toLocaleString('en')} deleted`;
  session.out.done(result.revision, startMs, deleted);
}

/** Whether a failed delete might succeed if retried with fewer keys. */
function isTooLarge(error: unknown): boolean {
  const reason = error instanceof CommandError ? error.cause : error;
  return reason instanceof SynodError && (reason.status === 413 || reason.code === 'disk_full');
}

function rangeText({ end, prefix = '', start }: Range): string {
  const parts = [
    ...(prefix === '' ? [] : [`that begins with "${prefix}"`]),
    ...(start === undefined ? [] : [`from "${start}" on`]),
    ...(end === undefined ? [] : [`before "${end}"`]),
  ];
  return `everything ${parts.length === 0 ? 'in the cluster' : parts.join(', ')}`;
}

/** Calls `report` on process exit, SIGINT or SIGTERM. Returns a function that removes the hook. */
function onInterruption(report: () => void): () => void {
  const stop = (signal: NodeJS.Signals): void => {
    report();
    endBy(signal);
  };
  process.once('exit', report).once('SIGINT', stop).once('SIGTERM', stop);
  return () => void process.off('exit', report).off('SIGINT', stop).off('SIGTERM', stop);
}

/** Deletes a range that is too large for one request. Not atomic: clients see each batch. */
async function deleteInSteps(call: Call<DeleteOptions>, range: Range): Promise<void> {
  const { options, session } = call;
  const { out } = session;
  const { count, revision: before } = await session.read(({ kv }, given) => kv.count(range, given));
  out.note(`${count.toLocaleString('en')} keys are too many to delete at once: deleting in steps`);
  // Other clients may write between batches, so suggest undoing only the deletes in this range.
  const undoUpTo = (last: number | 'now'): void =>
    noteUndo(session, [`${before + 1}..${last}`, '--deletes', ...flagsOf(range)]);
  const ended = onInterruption(() => undoUpTo('now'));
  const progress = new Progress(out, { unit: 'keys', total: count });
  const startMs = performance.now();
  let deleted = 0;
  let revision = 0;
  let limit = STEP_KEYS;
  for (;;) {
    const { items: keys } = await session.read(({ kv }, given) =>
      kv.keys(range, { limit, ...given }),
    );
    if (keys.length === 0) break;
    const json = deletionOf(keys.map((key) => (typeof key === 'string' ? { key } : key)));
    const undone = `stopped after ${deleted.toLocaleString('en')} keys`;
    const fence = fenceOf(options.fence);
    try {
      ({ revision } = await session.write({ undone }, ({ kv }, given) =>
        kv.txn(json, { fence, ...given }),
      ));
    } catch (error) {
      // Long keys or a full disk can make a batch too large.
      if (!isTooLarge(error) || keys.length === 1) throw error;
      limit = Math.ceil(keys.length / 2);
      continue;
    }
    limit = Math.min(STEP_KEYS, Math.ceil(STEP_GROWTH * limit));
    deleted += keys.length;
    progress.at(deleted);
  }
  progress.end();
  ended();
  if (deleted > 0) undoUpTo(revision);
  if (session.isJson) out.json({ deleted, revision });
  else out.done(revision, startMs, `${deleted.toLocaleString('en')} deleted`);
}

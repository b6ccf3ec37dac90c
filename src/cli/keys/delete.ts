/** `synod del`. */
import { type Range, SynodError } from '../../client/client.ts';
import { isObject, listIn, numberIn, objectOf } from '../../client/json.ts';
import { keyField } from '../../client/names.ts';
import type { Call } from '../command-tree.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { refuseBeside } from '../option-pairs.ts';
import { Progress } from '../progress.ts';
import { type KeyOptions, keyArgument, keyPlace, keyWords } from './key-argument.ts';
import { explained } from './explained-refusal.ts';
import { conditionHeaders, fenceHeader, type WriteOptions } from './write-options.ts';

export interface DeleteOptions extends KeyOptions, WriteOptions {
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly yes?: boolean;
}

/** In a transaction. */
const STEP_KEYS = 1000;
const COUNT = new Intl.NumberFormat('en');

export async function del(call: Call<DeleteOptions>): Promise<void> {
  const { args, options } = call;
  const { end, prefix, start } = options;
  const flag = (['prefix', 'start', 'end'] as const).find((name) => options[name] !== undefined);
  if (flag !== undefined) {
    if (args.length > 0) throw new UsageError(`give keys or --${flag}, not both`);
    refuseBeside(options, 'key64', [flag]);
    if (options.ifRevision !== undefined || options.ifAbsent === true) {
      throw new UsageError(`a condition needs a single key; --${flag} has none`);
    }
    if (start === '')
      throw new UsageError('--start: must not be empty; leave it out to begin with the first key');
    return deleteRange(call, { prefix, start, end });
  }
  if (args.length === 0) throw new UsageError('the key is missing: give KEY..., or --prefix P');
  return args.length === 1 ? deleteOne(call, args[0] ?? '') : deleteSeveral(call);
}

async function deleteOne({ options, session }: Call<DeleteOptions>, key: string): Promise<void> {
  const { path, query } = keyPlace(key, options);
  const startMs = performance.now();
  const answer = await explained({ key, undone: 'not deleted', options }, () =>
    session.write('DELETE', path, {
      query,
      headers: conditionHeaders(options),
      idempotencyKey: options.idempotencyKey,
      undone: 'not deleted',
      check: ['get', ...keyWords(key, options), '--meta'],
    }),
  );
  if (session.isJson) return session.out.line(answer.text);
  session.out.done(numberIn(objectOf(answer.json()), 'revision'), startMs);
}

/** All in one revision, or none of them. */
async function deleteSeveral({ args, options, session }: Call<DeleteOptions>): Promise<void> {
  if (options.ifRevision !== undefined || options.ifAbsent === true) {
    throw new UsageError('a condition needs a single key; for several keys, use synod txn');
  }
  const keys = [...new Set(args)].map((key) => keyArgument(key, options));
  await session.confirm(`Delete ${keys.length} keys?`, options);
  const startMs = performance.now();
  const answer = await session.write('POST', '/v1/txn', {
    headers: { 'content-type': 'application/json', ...fenceHeader(options.fence) },
    body: JSON.stringify({
      // oxlint-disable-next-line no-thenable -- the name is the API's
      then: keys.map((key) => ({ op: 'delete', ...keyField(key) })),
    }),
    idempotencyKey: options.idempotencyKey,
    undone: 'not deleted',
  });
  if (session.isJson) return session.out.line(answer.text);
  const json = objectOf(answer.json());
  const deleted = listIn(json, 'results').filter((one) => isObject(one) && one['deleted'] === 1);
  if (deleted.length === 0) throw new CommandError(EXIT.noKey, 'none of these keys exists');
  session.out.done(numberIn(json, 'revision'), startMs, `${deleted.length} deleted`);
}

async function deleteRange(call: Call<DeleteOptions>, range: Range): Promise<void> {
  const { options, session } = call;
  const whole = range.prefix === '' ? { all: true } : {};
  if (options.yes !== true && !session.isCurl) {
    const { count } = await session.readJson('/v1/kv', { query: { ...range, count: true } });
    const keys = count === 1 ? '1 key' : `${COUNT.format(Number(count))} keys`;
    await session.confirm(`Delete ${keys}, ${rangeText(range)}?`, options);
  }
  const startMs = performance.now();
  const answer = await session
    .write('DELETE', '/v1/kv', {
      query: { ...range, ...whole },
      headers: fenceHeader(options.fence),
      idempotencyKey: options.idempotencyKey,
      undone: 'not deleted',
    })
    .catch((error: unknown) => {
      const reason = error instanceof CommandError ? error.cause : error;
      if (reason instanceof SynodError && reason.code === 'too_many_keys') return undefined;
      throw error;
    });
  if (answer === undefined) return deleteInSteps(call, range);
  if (session.isJson) return session.out.line(answer.text);
  const json = objectOf(answer.json());
  const deleted = `${COUNT.format(numberIn(json, 'deleted'))} deleted`;
  session.out.done(numberIn(json, 'revision'), startMs, deleted);
}

function rangeText({ end, prefix = '', start }: Range): string {
  const parts = [
    ...(prefix === '' ? [] : [`that begins with "${prefix}"`]),
    ...(start === undefined ? [] : [`from "${start}" on`]),
    ...(end === undefined ? [] : [`before "${end}"`]),
  ];
  return `everything ${parts.length === 0 ? 'in the cluster' : parts.join(', ')}`;
}

/** For more keys than the server deletes at once. Others see the steps. */
async function deleteInSteps(call: Call<DeleteOptions>, range: Range): Promise<void> {
  const { options, session } = call;
  const { out } = session;
  const { count } = await session.readJson('/v1/kv', { query: { ...range, count: true } });
  out.note(`${COUNT.format(Number(count))} keys are too many to delete at once: deleting in steps`);
  const progress = new Progress(out, { unit: 'keys', total: Number(count) });
  const startMs = performance.now();
  let deleted = 0;
  let revision = 0;
  for (;;) {
    const query = { ...range, keys: true, limit: STEP_KEYS };
    const keys = listIn(await session.readJson('/v1/kv', { query }), 'items');
    if (keys.length === 0) break;
    const actions = keys.map((key) => ({ op: 'delete', ...(isObject(key) ? key : { key }) }));
    const answer = await session.write('POST', '/v1/txn', {
      headers: { 'content-type': 'application/json', ...fenceHeader(options.fence) },
      // oxlint-disable-next-line no-thenable -- the name is the API's
      body: JSON.stringify({ then: actions }),
      undone: `stopped after ${COUNT.format(deleted)} keys`,
    });
    revision = numberIn(objectOf(answer.json()), 'revision');
    deleted += keys.length;
    progress.at(deleted);
  }
  progress.end();
  if (session.isJson) out.json({ deleted, revision });
  else out.done(revision, startMs, `${COUNT.format(deleted)} deleted`);
}

/** `synod watch`: prints key changes, or runs a command for each one. */
import { isUtf8 } from 'node:buffer';
import type { Item, WatchEvent } from '../../client/client.ts';
import type { JsonObject } from '../../client/json.ts';
import { printable } from '../../process/terminal-text.ts';
import { keyHints } from './meant-prefix.ts';
import type { Call } from '../command-tree.ts';
import { type Program, withPrograms } from '../coordination/run-program.ts';
import { parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { statusOf } from '../../process/first-process.ts';
import { refuseBeside } from '../option-pairs.ts';
import type { Output } from '../output.ts';
import { shownValue } from './get.ts';
import { type KeyOptions, keyArgument, shownKey } from './key-argument.ts';
import { usesVariable, whyUnfit } from './value-variable.ts';
import { failureOf } from '../session.ts';
import { HistoryGone } from '../../client/errors.ts';

export interface WatchOptions extends KeyOptions {
  readonly all?: boolean;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly since?: string;
  /** Reports the existing keys first, before any changes. */
  readonly initial?: boolean;
  readonly count?: string;
  /** The command gets the value only on standard input. */
  readonly stdin?: boolean;
}

interface Change {
  readonly type: string;
  readonly revision: number;
  /** The event in the API's JSON format, including the item. */
  readonly json: JsonObject;
  readonly item: Item | undefined;
  readonly isLast: boolean;
}

const GRACE_MS = 5_000;
/** Text without this character came from UTF-8, so its bytes need no check. */
const REPLACEMENT = '\uFFFD';

export async function watch(call: Call<WatchOptions>): Promise<number> {
  const { options, program, session } = call;
  const count = options.count === undefined ? Infinity : parseWhole('--count', options.count, 1);
  const changes = firstOf(changesOf(call), count);
  if (program.length > 0) return runForEach(call, changes);
  if (options.stdin === true) throw new UsageError('--stdin has no effect without a COMMAND');
  const { isJson, out } = session;
  try {
    for await (const change of changes) {
      out.hold();
      if (isJson) out.json(change.json);
      else out.fields(...fieldsOf(change, out));
    }
  } finally {
    out.flush();
  }
  return EXIT.done;
}

async function* firstOf(changes: AsyncIterable<Change>, count: number): AsyncIterable<Change> {
  let left = count;
  for await (const change of changes) {
    yield change;
    left -= 1;
    if (left === 0) return;
  }
}

async function* changesOf(call: Call<WatchOptions>): AsyncGenerator<Change, void, undefined> {
  const { args, options, program, session } = call;
  refuseBeside(options, 'all', ['prefix', 'start', 'end', 'key64']);
  if (program.length > 0 && (options.prefix === '' || options.start === '')) {
    throw new UsageError(
      `--${options.prefix === '' ? 'prefix' : 'start'} is empty: give it a value`,
      'to run the command for every key of the cluster:  --all',
    );
  }
  const { all = false, end, initial = false, prefix = all ? '' : undefined, start } = options;
  const isRange = (prefix ?? start ?? end) !== undefined;
  if (isRange !== (args[0] === undefined)) {
    throw new UsageError(
      'give either a KEY or --prefix P, or --all for every key',
      'for a range, give --start, --end or both',
    );
  }
  refuseBeside(options, 'key64', ['prefix', 'start', 'end']);
  if (initial && options.since !== undefined) {
    throw new UsageError('--initial and --since cannot be combined');
  }
  const range = isRange ? { prefix, start, end } : { key: keyArgument(args[0], options) };
  const since = options.since === undefined ? undefined : parseWhole('--since', options.since);
  // A watch of the wrong key would stay silent for ever, so the hint comes at its start.
  const name = args[0] ?? prefix ?? '';
  if (name.endsWith('*') || (!isRange && name.endsWith('/')))
    for (const hint of keyHints(call, 'watch', name)) session.out.note(`synod: ${hint}`);
  // Ignore `SYNOD_TIMEOUT`, which is meant for commands that finish on their own.
  const timeoutMs = session.options.timeout === undefined ? undefined : session.timeoutMs;
  try {
    for await (const event of session.client.watch({ ...range, since, initial, timeoutMs }))
      yield changeOf(event);
  } catch (error) {
    if (!(error instanceof HistoryGone)) throw error;
    const { hints, message, status } = failureOf(error, 'not done');
    const hint = 'to go on from the present keys, also after a compaction or a restore:  --initial';
    throw new CommandError(status, message, [...hints, hint]);
  }
}

function changeOf(event: WatchEvent): Change {
  const { isLast, item, revision, type } = event;
  const json =
    item === undefined ? { event: type, ...keyJson(event), revision } : itemJson(type, item);
  return { type, revision, json, item, isLast };
}

function itemJson(event: string, item: Item): JsonObject {
  const { contentType, createRevision, lease, revision, text, ttlMs, version } = item;
  const isText = !text.includes(REPLACEMENT) || isUtf8(item.bytes);
  return {
    event,
    ...keyJson(item),
    value: isText ? text : Buffer.from(item.bytes).toString('base64'),
    encoding: isText ? 'utf8' : 'base64',
    contentType,
    createRevision,
    revision,
    version,
    ...(ttlMs !== undefined && { ttl: `${ttlMs}ms` }),
    ...(lease !== undefined && { lease }),
  };
}

function keyJson(keyed: Pick<Item, 'key' | 'keyBytes'>): JsonObject {
  const { key } = keyed;
  if (!key.includes(REPLACEMENT) || isUtf8(keyed.keyBytes)) return { key };
  return { key64: Buffer.from(keyed.keyBytes).toString('base64url') };
}

function fieldsOf({ json, revision, type }: Change, out: Output): readonly string[] {
  const fields = [type, shownKey(json), `revision ${revision}`];
  return type === 'put' ? [...fields, shownValue(json, out)] : fields;
}

/** Formats the key for an environment variable, which cannot contain a zero byte. */
function keyText(json: JsonObject): string {
  const { key } = json;
  return typeof key === 'string' && !key.includes('\0') ? key : printable(shownKey(json));
}

/** Runs the command for each change. Stops at the first failure, so it is not overlooked. */
function runForEach(call: Call<WatchOptions>, changes: AsyncIterable<Change>): Promise<number> {
  return withPrograms(call.session.out, async (run) => {
    for await (const change of changes) {
      const { endedBy, status } = await run(await programFor(call, change));
      if (endedBy !== undefined) return statusOf(endedBy);
      if (status === EXIT.done) continue;
      throw new CommandError(
        status,
        `the command exited with status ${status}`,
        resumeHints(call.options, change),
      );
    }
    return EXIT.done;
  });
}

function resumeHints({ initial }: WatchOptions, { revision }: Change): readonly string[] {
  const skip = `continue after all changes of this revision:  --since ${revision}`;
  // Existing keys come in key order, so no revision separates the handled ones from the others.
  if (initial === true) return ['to miss no key, run it again with --initial', skip];
  return [`repeat this revision:  --since ${revision - 1}`, skip];
}

/** The text for `SYNOD_VALUE`, or `undefined` if the command runs without that variable. */
async function variableFor(call: Call<WatchOptions>, change: Change): Promise<string | undefined> {
  const { options, program, session } = call;
  const { item, json } = change;
  if (options.stdin === true) return undefined;
  const why = item && whyUnfit(item.bytes);
  if (why === undefined) return item?.text ?? '';
  const problem = `the value of "${printable(shownKey(json))}" ${why}, so SYNOD_VALUE cannot hold it`;
  // A shell would read a missing variable as an empty value.
  if (await usesVariable(program, process.env['PATH'])) {
    throw new CommandError(EXIT.failed, `${problem}: the command uses it, and was not run`, [
      'let it read the value from standard input; to run it without the variable:  --stdin',
      ...resumeHints(options, change),
    ]);
  }
  session.out.note(`synod: ${problem}: the command gets it only on standard input`);
  return undefined;
}

async function programFor(call: Call<WatchOptions>, change: Change): Promise<Program> {
  const { program, session } = call;
  const { item, json, revision, type } = change;
  return {
    words: program,
    input: item?.bytes ?? new Uint8Array(),
    graceMs: GRACE_MS,
    environment: {
      ...session.environment,
      SYNOD_EVENT: type,
      SYNOD_KEY: keyText(json),
      SYNOD_REVISION: String(revision),
      SYNOD_LAST: String(change.isLast),
      SYNOD_VALUE: await variableFor(call, change),
    },
  };
}

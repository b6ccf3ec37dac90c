/** `synod import`: checks a whole file, and then writes its keys, a batch at a time. */
import { durationMs } from '../../client/duration.ts';
import { ConditionFailed } from '../../client/client.ts';
import type { JsonObject } from '../../client/json.ts';
import { typeRefusal } from '../../api/type-refusal.ts';
import type { Item } from '../../client/item.ts';
import { BOOLEAN_TYPE, isLiteralType, typeAfter } from '../../kv/literal-types.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { flagOf } from '../option-pairs.ts';
import { amount, Progress } from '../progress.ts';
import { limitsOf } from '../revision-limits.ts';
import type { Session } from '../session.ts';
import type { CopyOptions } from './copy/copy-options.ts';
import { type ImportedKey, type ImportedPut, ImportFile, type Leased } from './import-file.ts';
import { refusal } from './import-formats.ts';
import { type ImportInput, openImportInput } from './import-input.ts';
import { absenceGuards, isUnchanged, storedItems } from './stored-items.ts';
import { printable } from '../../process/terminal-text.ts';

const BATCH_KEYS = 2500;
/** `--curl` asks no replica for its limits. Those of every version take this many keys. */
const CURL_LIMITS = { keys: 500, valueBytes: Infinity };
const BATCH_CHARS = 1_000_000;
/** How often a batch is compared and sent while other clients change its keys. */
const ATTEMPTS = 5;
const BYTES_TYPE = 'application/octet-stream';
const TYPE_RULES = { keptTypes: true, checkedTypes: true };
const FILE_OPTIONS: ReadonlySet<string> = new Set(['dryRun', 'leased', 'note']);

export async function importKeys(call: Call<CopyOptions>): Promise<number | void> {
  const { args, options, session } = call;
  const { dryRun = false, fromConsul, fromEtcd } = options;
  if (fromEtcd !== undefined || fromConsul !== undefined)
    return (await import('./copy/copy.ts')).copyKeys(call);
  const stray = Object.keys(options).find((name) => !FILE_OPTIONS.has(name));
  if (stray !== undefined)
    throw new UsageError(`${flagOf(stray)} needs --from-etcd or --from-consul`);
  if (dryRun && session.isCurl)
    throw new UsageError('--curl has no effect with --dry-run: keep one');
  const job = {
    session,
    dryRun,
    leased: leasedOf(options.leased),
    input: await openImportInput(args[0]),
  };
  try {
    const size = await check(job);
    const { count } = size;
    const { leased, unchanged } = await write(job, size);
    const others = { ...(unchanged > 0 && { unchanged }), ...(leased > 0 && { leased }) };
    if (session.isJson) session.out.json({ keys: count - leased, dryRun, ...others });
    else {
      session.out.fields(keys(count - leased), dryRun ? 'can be imported' : 'imported');
      if (unchanged > 0) session.out.note(`${keys(unchanged)} had that value already.`);
    }
    if (leased > 0) {
      throw new CommandError(
        EXIT.conditionFailed,
        `incomplete: a lease or a TTL holds ${keys(leased)}`,
        [
          'import the file again when those keys have expired, delete them first, or take them out of it',
        ],
      );
    }
  } finally {
    await job.input.close();
  }
}

function leasedOf(text: string | undefined): Leased | undefined {
  if (text === undefined || text === 'skip' || text === 'keep') return text;
  if (durationMs(text) > 0) return parseDuration('--leased', text);
  throw new UsageError(`--leased: "${text}" is not skip, keep or a duration such as 60s`);
}

interface Job {
  readonly session: Session;
  readonly dryRun: boolean;
  readonly input: ImportInput;
  readonly leased: Leased | undefined;
}

/** The number of keys in the input, and in a full batch. */
interface Size {
  readonly count: number;
  readonly batchKeys: number;
}

/** Validates the whole input. */
async function check(job: Job): Promise<Size> {
  const { input, leased, session } = job;
  const file = new ImportFile(leased);
  const progress = new Progress(session.out, { unit: 'keys checked' });
  let count = 0;
  let limits = CURL_LIMITS;
  let last: Buffer = Buffer.alloc(0);
  let isAscending = true;
  let largest: { readonly bytes: number; readonly key?: ImportedKey } = { bytes: 0 };
  try {
    for await (const key of file.keys(input.read())) {
      const bytes = Buffer.byteLength(key.put.value, key.put.encoding);
      if (bytes > largest.bytes) largest = { bytes, key };
      if (key.put.contentType === BOOLEAN_TYPE) withType(key, undefined);
      const name = nameOf(key);
      isAscending &&= last.compare(name) < 0;
      last = name;
      progress.at((count += 1));
    }
    // Exports are sorted, so only other files need all their names in memory.
    if (!isAscending) await refuseRepeats(job);
    if (!session.isCurl) limits = await limitsOf(session);
    const most = limits.valueBytes;
    if (largest.key !== undefined && largest.bytes > most) {
      const problem = `the value has ${largest.bytes} bytes; at most ${most} are allowed`;
      throw refusal(largest.key.place, problem, ['remove the key, or raise limits.valueBytes']);
    }
  } catch (error) {
    throw withHint(error, 'nothing was written');
  } finally {
    progress.end();
  }
  if (count === 0) session.out.note('Warning: there are no keys to import.');
  for (const note of file.notes) session.out.note(`Warning: ${note}.`);
  return { count, batchKeys: Math.min(limits.keys, BATCH_KEYS) };
}

function nameOf({ put }: ImportedKey): Buffer {
  return Buffer.from(put.key64, 'base64url');
}

async function refuseRepeats({ input, leased }: Job): Promise<void> {
  const read = () => new ImportFile(leased).keys(input.read());
  const seen = new Set<string>();
  for await (const key of read()) {
    if (seen.size < seen.add(key.put.key64).size) continue;
    for await (const { place, put } of read()) {
      if (put.key64 !== key.put.key64) continue;
      const problem = `the key "${printable(nameOf(key).toString())}" is in line ${place.line()} too`;
      throw refusal(key.place, problem, ['keep one of them']);
    }
  }
}

/**
 * Applies the cluster's rule for types in advance. A dry run then knows its refusals, and a key
 * without a type keeps the stored one in a batch whose other keys insist on theirs.
 */
function withType(key: ImportedKey, stored: Item | undefined): ImportedPut {
  const { put } = key;
  if (put.contentType !== BOOLEAN_TYPE && !isLiteralType(stored?.contentType)) return put;
  const value = Buffer.from(put.value, put.encoding);
  const wanted = { value, contentType: put.contentType ?? BYTES_TYPE };
  const before = stored && { contentType: stored.contentType, value: stored.bytes };
  const contentType = typeAfter(before, wanted, TYPE_RULES, put.contentType !== undefined);
  if (contentType !== undefined) return { ...put, contentType };
  throw refusal(key.place, typeRefusal(nameOf(key).toString('latin1')), [
    'to make the key a string, give it "contentType":"text/plain"',
  ]);
}

async function write(job: Job, size: Size): Promise<Batch['skipped']> {
  const { dryRun, input, leased, session } = job;
  const progress = new Progress(session.out, {
    unit: dryRun ? 'keys compared' : 'keys written',
    total: size.count,
  });
  const batch = new Batch(job, size);
  try {
    for await (const key of new ImportFile(leased).keys(input.read())) {
      await batch.add(key);
      progress.at(batch.written);
    }
    await batch.flush();
    return batch.skipped;
  } catch (error) {
    if (dryRun || batch.written === 0) throw error;
    throw withHint(
      error,
      `${keys(batch.written)} of the file were written before; importing it again is safe`,
    );
  } finally {
    progress.end();
  }
}

function withHint(error: unknown, hint: string): unknown {
  if (!(error instanceof CommandError)) return error;
  return new CommandError(error.status, error.message, [...error.hints, hint], error);
}

function keys(count: number): string {
  return amount(count, count === 1 ? 'key' : 'keys');
}

interface ComparedKey extends ImportedKey {
  /** The key's revision when it was read, or 0 if it did not exist. */
  readonly revision?: number;
}

/** No guard asks for a TTL, but a key gets one only in a new revision. */
function guardOf({ put: { key64, ttl }, revision }: ComparedKey): JsonObject {
  return ttl === undefined && revision !== undefined ? { key64, revision } : { key64, lease: null };
}

function isOutdated(error: unknown): boolean {
  return error instanceof CommandError && error.cause instanceof ConditionFailed;
}

/** Batches puts into transactions. */
class Batch {
  readonly #session: Session;
  readonly #isDry: boolean;
  readonly #size: Size;
  readonly #keys = new Map<string, ImportedKey>();
  #chars = 0;
  /** Whether the store had no key of the last batch. The next is then sent without reading it. */
  #expectsNew = false;
  written = 0;
  readonly skipped = { unchanged: 0, leased: 0 };

  constructor({ dryRun, session }: Job, size: Size) {
    this.#isDry = dryRun;
    this.#session = session;
    this.#size = size;
  }

  async add(key: ImportedKey): Promise<void> {
    const chars = JSON.stringify(key.put).length;
    const isFull = this.#keys.size >= this.#size.batchKeys || this.#chars + chars > BATCH_CHARS;
    if (isFull) await this.flush();
    this.#keys.set(key.put.key64, key);
    this.#chars += chars;
  }

  async flush(): Promise<void> {
    const all = [...this.#keys.values()];
    const [first] = all;
    if (first === undefined) return;
    if (this.#session.isCurl && all.length < this.#size.count) {
      throw new UsageError('--curl shows one request, and this file needs several');
    }
    try {
      if (!(await this.#create(first, all))) await this.#write(all);
    } catch (error) {
      if (!(error instanceof CommandError) || error.status === EXIT.unknown) throw error;
      const message = `from line ${first.place.line()} on, ${error.message}`;
      throw new CommandError(error.status, message, error.hints, error);
    }
    this.written += all.length;
    this.#keys.clear();
    this.#chars = 0;
  }

  /** Writes keys that are expected to be new. Returns false if they need to be compared. */
  async #create(first: ImportedKey, all: readonly ImportedKey[]): Promise<boolean> {
    if (!this.#expectsNew || this.#isDry) return false;
    const guards = await absenceGuards(this.#session, [...this.#keys.keys()]);
    try {
      await this.#send({ revision: 0, ...first }, all, guards);
      return true;
    } catch (error) {
      if (isOutdated(error)) return false;
      throw error;
    }
  }

  async #write(all: readonly ImportedKey[], attempt = 1): Promise<void> {
    const changed = this.#session.isCurl ? all : await this.#changedOf(all);
    if (this.#isDry || changed[0] === undefined) return;
    try {
      await this.#send(changed[0], changed, changed.map(guardOf));
    } catch (error) {
      if (!isOutdated(error) || attempt === ATTEMPTS) throw error;
      await this.#write(changed, attempt + 1);
    }
  }

  /** Writing the others would wake watchers for nothing, or take a live key from its holder. */
  async #changedOf(all: readonly ImportedKey[]): Promise<readonly ComparedKey[]> {
    const items = await storedItems(
      this.#session,
      all.map(({ put }) => put.key64),
    );
    this.#expectsNew = items.every((item) => item === undefined);
    return all.flatMap((key, at) => {
      const item = items[at];
      const compared = { place: key.place, put: key.put, revision: item?.revision ?? 0 };
      if (item === undefined) return compared;
      if (isUnchanged(key, item)) this.skipped.unchanged += 1;
      else if (item.lease === undefined && (item.ttlMs === undefined || key.put.ttl !== undefined))
        return { ...compared, put: withType(key, item) };
      else {
        this.skipped.leased += 1;
        this.#session.out.note(
          `left alone, because it has a lease or a TTL: ${printable(item.key)}`,
        );
      }
      return [];
    });
  }

  /**
   * Sends the batch, which fails if a key may have gained a lease or a TTL since it was read. A value
   * too large for a transaction is sent as a plain put.
   */
  #send(
    { put: first, revision }: ComparedKey,
    all: readonly ImportedKey[],
    guards: readonly JsonObject[],
  ): Promise<unknown> {
    const undone = 'nothing was written';
    const exactType = all.some(({ put }) => put.contentType !== undefined);
    if (this.#chars > BATCH_CHARS) {
      const { contentType = BYTES_TYPE, encoding, key64, ttl, value } = first;
      const [key, body] = [Buffer.from(key64, 'base64url'), Buffer.from(value, encoding)];
      return this.#session.write({ undone }, ({ kv }, call) =>
        kv.put(key, body, {
          contentType,
          exactType,
          ttl,
          ...(revision !== undefined && { ifRevision: revision }),
          ...call,
        }),
      );
    }
    // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
    const json = JSON.stringify({ if: guards, then: all.map(({ put }) => put) });
    return this.#session.write({ undone }, ({ kv }, call) => kv.txn(json, { exactType, ...call }));
  }
}

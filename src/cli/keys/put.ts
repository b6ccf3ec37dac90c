/** `synod put`: writes a value from an argument, a file or standard input. */
import { readFileSync, statSync } from 'node:fs';
import { SynodError } from '../../client/errors.ts';
import { apiDuration } from '../../client/item.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Call } from '../command-tree.ts';
import { CommandError, UsageError } from '../../process/exit-status.ts';
import { parseDuration } from '../durations.ts';
import { readInput } from '../input.ts';
import { type KeyOptions, keyArgument, keyWords } from './key-argument.ts';
import { explained } from './explained-refusal.ts';
import { conditionsOf, type WriteOptions } from './write-options.ts';

export interface PutOptions extends KeyOptions, WriteOptions {
  readonly ttl?: string;
  readonly lease?: string;
  readonly type?: string;
  /** Takes the value argument literally, even if it is `-` or begins with `@`. */
  readonly literal?: boolean;
  readonly stdin?: boolean;
}

const STANDARD_INPUT = ['-', '@-', '@/dev/stdin'];
const TEXT = 'text/plain; charset=utf-8';
const BYTES = 'application/octet-stream';

export async function put({
  args,
  isAfterDashes,
  options,
  session,
}: Call<PutOptions>): Promise<void> {
  const [key = '', text] = args;
  const target = keyArgument(key, options);
  const { ttl } = options;
  if (options.lease !== undefined && ttl !== undefined) {
    throw new UsageError('--ttl and --lease cannot be combined: the key expires with its lease');
  }
  const conditions = conditionsOf(options);
  const lifetime = ttl === undefined ? {} : { ttl: apiDuration(parseDuration('--ttl', ttl)) };
  const value = await valueOf(text, options, isAfterDashes);
  const startMs = performance.now();
  // Naming JSON does not ask for a string, which is what `render` makes of any other type.
  const exactType = options.type !== undefined && !options.type.includes('json');
  const wanted = { ...conditions, ...lifetime, contentType: options.type ?? value.type, exactType };
  const check = ['get', ...keyWords(key, options), '--meta'];
  const write = { idempotencyKey: options.idempotencyKey, undone: 'not written', check };
  const putUnder = (lease: string | undefined) =>
    explained({ key, undone: write.undone, options }, () =>
      session.write(write, ({ kv }, call) =>
        kv.put(target, value.body, { lease, ...wanted, ...call }),
      ),
    );
  const result =
    (options.lease ?? ttl) === undefined
      ? await putUnder('keep').catch(async (error: unknown) => {
          if (!cannotKeepLease(error)) throw error;
          return putUnder((await session.read((client, call) => client.get(target, call)))?.lease);
        })
      : await putUnder(options.lease === 'none' ? undefined : options.lease);
  if (session.isJson) return session.out.json(result);
  session.out.done(result.revision, startMs);
}

/** Below level 10, a replica refuses `lease=keep`. One of 0.9.0 does not know the word. */
function cannotKeepLease(error: unknown): boolean {
  const reason = error instanceof CommandError ? error.cause : error;
  if (!(reason instanceof SynodError)) return false;
  return reason.code === 'level_too_low' || reason.problem['parameter'] === 'lease';
}

interface Value {
  readonly body: string | Uint8Array;
  readonly type: string;
}

async function valueOf(
  text: string | undefined,
  { literal = false, stdin = false }: PutOptions,
  isAfterDashes = false,
): Promise<Value> {
  if (stdin && (literal || text !== undefined))
    throw new UsageError('--stdin cannot be combined with a VALUE or --literal');
  if (stdin) return streamed('standard input', await readInput());
  if (literal && text === undefined) throw new UsageError('--literal needs a VALUE');
  if (text === undefined)
    throw new UsageError('the value is missing: give a VALUE, - for standard input, or @FILE');
  if (literal) return { body: text, type: TEXT };
  // A script that passes on somebody's text means it literally, and one that names a file does not.
  if (isAfterDashes && /^(-$|@)/.test(text)) {
    throw new UsageError(
      'after --, a VALUE that is - or begins with @ could be the text itself, or name its source',
      'to write the text itself, add --literal',
      'to write a file or standard input:  synod put --stdin -- KEY < FILE',
    );
  }
  if (STANDARD_INPUT.includes(text)) return streamed('standard input', await readInput());
  if (!text.startsWith('@')) return { body: text, type: TEXT };
  const file = text.slice(1);
  const body = contentOf(file);
  return statSync(file).isFile() ? { body, type: BYTES } : streamed(file, body);
}

/** A pipe is empty if the program that feeds it has failed. */
function streamed(source: string, body: Uint8Array): Value {
  if (body.length > 0) return { body, type: BYTES };
  throw new UsageError(`not written: ${source} is empty`, "for an empty value, give '' as VALUE");
}

function contentOf(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    const why = messageOf(error);
    throw new UsageError(
      `cannot read the value: ${why}`,
      'to write this text itself, add --literal',
    );
  }
}

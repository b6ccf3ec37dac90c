/** `synod put`: writes a value from an argument, a file or standard input. */
import { readFileSync } from 'node:fs';
import { apiDuration } from '../../client/item.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Call } from '../command-tree.ts';
import { UsageError } from '../../process/exit-status.ts';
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
  const { lease, ttl } = options;
  if (lease !== undefined && ttl !== undefined) {
    throw new UsageError('--ttl and --lease cannot be combined: the key expires with its lease');
  }
  const conditions = conditionsOf(options);
  // The key of an election stays under its lease, or it would block the next election.
  const mayBeElected = conditions.fence?.name === target && (lease ?? ttl) === undefined;
  const current =
    mayBeElected && !session.isCurl
      ? await session.read((client, call) => client.get(target, call))
      : undefined;
  const lifetime = {
    lease: lease ?? current?.lease,
    ...(ttl !== undefined && { ttl: apiDuration(parseDuration('--ttl', ttl)) }),
  };
  const value = await valueOf(text, options, isAfterDashes);
  if (value.isInput === true && value.body.length === 0) {
    session.out.note(
      `Warning: standard input was empty, so the value is empty. If you mean that, give '' as VALUE.`,
    );
  }
  const startMs = performance.now();
  // Naming JSON does not ask for a string, which is what `render` makes of any other type.
  const exactType = options.type !== undefined && !options.type.includes('json');
  const wanted = { ...conditions, ...lifetime, contentType: options.type ?? value.type, exactType };
  const check = ['get', ...keyWords(key, options), '--meta'];
  const write = { idempotencyKey: options.idempotencyKey, undone: 'not written', check };
  const result = await explained({ key, undone: write.undone, options }, () =>
    session.write(write, ({ kv }, call) => kv.put(target, value.body, { ...wanted, ...call })),
  );
  if (session.isJson) return session.out.json(result);
  session.out.done(result.revision, startMs);
}

interface Value {
  readonly body: string | Uint8Array;
  readonly type: string;
  readonly isInput?: boolean;
}

async function valueOf(
  text: string | undefined,
  { literal = false }: PutOptions,
  isAfterDashes = false,
): Promise<Value> {
  if (literal && text === undefined) throw new UsageError('--literal needs a VALUE');
  if (literal && text !== undefined) return { body: text, type: TEXT };
  // A script that passes on somebody's text means it literally, and one that names a file does not.
  if (isAfterDashes && /^(-$|@)/.test(text ?? '')) {
    throw new UsageError(
      'after --, a VALUE that is - or begins with @ could be the text itself, or name its source',
      'to write the text itself, add --literal',
      'to write a file or standard input, leave VALUE out:  synod put -- KEY < FILE',
    );
  }
  if (text === undefined ? !process.stdin.isTTY : STANDARD_INPUT.includes(text)) {
    return { body: await readInput(), type: BYTES, isInput: true };
  }
  if (text === undefined) {
    throw new UsageError('the value is missing: give a VALUE, - for standard input, or @FILE');
  }
  if (!text.startsWith('@')) return { body: text, type: TEXT };
  const file = text.slice(1);
  try {
    return { body: readFileSync(file), type: BYTES };
  } catch (error) {
    const why = messageOf(error);
    throw new UsageError(
      `cannot read the value: ${why}`,
      'to write this text itself, add --literal',
    );
  }
}

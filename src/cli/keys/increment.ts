/** `synod incr`: atomically increments a numeric value. */
import type { Call } from '../command-tree.ts';
import { UsageError } from '../../process/exit-status.ts';
import { type KeyOptions, keyArgument } from './key-argument.ts';
import { explained } from './explained-refusal.ts';
import { conditionsOf, type WriteOptions } from './write-options.ts';

export type IncrementOptions = KeyOptions & WriteOptions;

export async function increment({ args, options, session }: Call<IncrementOptions>): Promise<void> {
  const [key = '', by = '1'] = args;
  if (!/^[+-]?\d+$/.test(by) || !Number.isSafeInteger(Number(by)))
    throw new UsageError(`"${by}" is not a whole number of at most 53 bits`);
  const [target, conditions] = [keyArgument(key, options), conditionsOf(options)];
  const write = { idempotencyKey: options.idempotencyKey, undone: 'not changed' };
  const sum = await explained({ key, undone: write.undone, options }, () =>
    session.write(write, ({ kv }, call) =>
      kv.increment(target, Number(by), { ...conditions, ...call }),
    ),
  );
  session.out.line(String(sum));
}

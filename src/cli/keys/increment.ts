/** `synod incr`. */
import type { Call } from '../command-tree.ts';
import { UsageError } from '../../process/exit-status.ts';
import { type KeyOptions, keyPlace } from './key-argument.ts';
import { explained } from './explained-refusal.ts';
import { conditionHeaders, type WriteOptions } from './write-options.ts';

export type IncrementOptions = KeyOptions & WriteOptions;

export async function increment({ args, options, session }: Call<IncrementOptions>): Promise<void> {
  const [key = '', by = '1'] = args;
  if (!/^[+-]?\d+$/.test(by)) throw new UsageError(`"${by}" is no whole number`);
  const { path, query } = keyPlace(key, options);
  const answer = await explained({ key, undone: 'not changed', options }, () =>
    session.write('POST', path, {
      query: { ...query, incr: by.replace('+', '') },
      headers: conditionHeaders(options),
      idempotencyKey: options.idempotencyKey,
      undone: 'not changed',
    }),
  );
  session.out.line(answer.text);
}

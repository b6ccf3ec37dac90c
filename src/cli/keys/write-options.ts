/** Parses the command-line options shared by the write commands. */
import type { ConditionOptions } from '../../client/options.ts';
import type { Fence } from '../../client/write.ts';
import { UsageError } from '../../process/exit-status.ts';
import { parseWhole } from '../durations.ts';

export interface WriteOptions {
  readonly ifRevision?: string;
  readonly ifAbsent?: boolean;
  /** A fencing token as `NAME=NUMBER`, the form that `synod lock` passes to its command. */
  readonly fence?: string;
  readonly idempotencyKey?: string;
}

export function conditionsOf({ fence, ifAbsent, ifRevision }: WriteOptions): ConditionOptions {
  if (ifAbsent === true && ifRevision !== undefined) {
    throw new UsageError('--if-absent and --if-revision cannot be combined');
  }
  return {
    fence: fenceOf(fence),
    ...(ifAbsent === true && { ifRevision: 0 }),
    ...(ifRevision !== undefined && { ifRevision: parseWhole('--if-revision', ifRevision) }),
  };
}

export function fenceOf(text: string | undefined): Fence | undefined {
  if (text === undefined) return undefined;
  const [, name, number = ''] = /^(.+)=(\d+)$/s.exec(text) ?? [];
  if (name !== undefined) return { name, number: parseWhole('--fence', number) };
  throw new UsageError(`--fence: "${text}" is not NAME=NUMBER`);
}

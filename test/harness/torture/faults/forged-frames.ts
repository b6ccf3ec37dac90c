/** Reads captured frames, and signs changed copies of them. */
import type { KeyObject } from 'node:crypto';
import { z } from 'zod';
import { type Envelope, verifyFrame, signFrame } from '../../../../src/transport/signed-frame.ts';

/** New values for parts of a frame. */
export interface Changes {
  readonly cluster?: string;
  readonly from?: number;
  readonly fromIncarnation?: string;
  readonly toIncarnation?: string;
  /** In the body. */
  readonly epoch?: number;
}

const INCARNATION_DIGITS = 32;
const bodySchema = z.looseObject({ type: z.string(), epoch: z.number().optional() });

/** `undefined` if the line is not a frame that was signed with the secret. */
export function readFrame(key: KeyObject, line: Buffer): Envelope | undefined {
  const opened = verifyFrame(key, line);
  return typeof opened === 'string' ? undefined : opened;
}

export function epochOf({ body }: Envelope): number | undefined {
  return bodySchema.safeParse(body).data?.epoch;
}

/** Returns a line without its end, as links carry it. */
export function signChanged(key: KeyObject, envelope: Envelope, changes: Changes): Buffer {
  const { epoch, ...ofHeader } = changes;
  const { body, ...header } = { ...envelope, ...ofHeader };
  const changed = epoch === undefined ? body : { ...bodySchema.parse(body), epoch };
  const line = signFrame(key, header, Buffer.from(JSON.stringify(changed)));
  return line.subarray(0, line.length - 1);
}

/** An incarnation that no replica ever had. */
export function strangeIncarnation(digit: string): string {
  return digit.repeat(INCARNATION_DIGITS);
}

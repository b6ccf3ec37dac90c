/** The schema of a notice, for peers' messages, the disk and the OpenAPI document. */
import { z } from 'zod';

export const NOTICE = z
  .object({
    code: z.string().describe('stable, and listed in docs/guide/codes.md; expect new ones'),
    values: z.looseObject({}).describe('the values of this code, by name'),
    text: z.string().describe('the same in English, which may change'),
  })
  .describe('A warning, a reason or a refusal, for programs.');

export const REASON_CODES = z.array(NOTICE).optional().describe('the code of each of `reasons`');
export const WARNING_CODES = z.array(NOTICE).optional().describe('the code of each of `warnings`');

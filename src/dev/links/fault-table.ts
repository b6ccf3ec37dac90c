/**
 * Fault rules for the messages on a directed link, from one replica to another. A message is a
 * frame on a stream, a request for chosen slots, a snapshot, a probe or a membership change, or the
 * response to one of these. Each message is lost, delayed, duplicated or corrupted as a whole, and
 * independently of others.
 *
 * Everything else (HTTP errors, and the empty lines that keep a stream alive) passes unless both
 * directions are cut. Otherwise a cut in one direction would become a cut in both after three
 * seconds. While both directions are cut, nothing passes and no connection is closed, as if a cable
 * were pulled.
 */
import { z } from 'zod';

export interface LinkRules {
  /** Every message is lost. */
  readonly cut?: boolean;
  /** The fraction of messages to drop, from 0 to 1. */
  readonly loss?: number;
  /** Each message's delay is drawn uniformly from this range. */
  readonly delayMs?: readonly [least: number, most: number];
  /** Whether a message with a shorter delay may overtake an earlier one. */
  readonly reorder?: boolean;
  /** The fraction of messages to duplicate, from 0 to 1. Responses are never duplicated. */
  readonly duplication?: number;
  /**
   * The maximum number of duplicates of a message (1 to 5), and their maximum delay. A duplicate
   * may arrive on a later stream.
   */
  readonly copies?: { readonly most: number; readonly lateMs: number };
  /** The fraction of messages to corrupt by a bit flip, truncation or replaced bytes. */
  readonly corruption?: number;
  /** Bandwidth limit. Messages that would queue for more than 5 s are dropped. */
  readonly bytesPerSecond?: number;
  /** Sends the first KiB of each message one byte at a time. */
  readonly byteByByte?: boolean;
}

export const NO_RULES: LinkRules = {};

const MAX_REPLICA = 9;
const MAX_LINKS = MAX_REPLICA * (MAX_REPLICA - 1);
const MAX_MS = 600_000;
const MIN_FLAP_MS = 10;
const MAX_COPIES = 5;

const replica = z.int().min(1).max(MAX_REPLICA);
const share = z.number().min(0).max(1);
const ms = z.number().min(0).max(MAX_MS);

const rulesSchema: z.ZodType<LinkRules> = z.strictObject({
  cut: z.boolean().exactOptional(),
  loss: share.exactOptional(),
  delayMs: z.tuple([ms, ms]).readonly().exactOptional(),
  reorder: z.boolean().exactOptional(),
  duplication: share.exactOptional(),
  copies: z.strictObject({ most: z.int().min(1).max(MAX_COPIES), lateMs: ms }).exactOptional(),
  corruption: share.exactOptional(),
  bytesPerSecond: z.int().min(1).exactOptional(),
  byteByByte: z.boolean().exactOptional(),
});

const ruledLinkSchema = z
  .strictObject({
    from: replica,
    to: replica,
    rules: rulesSchema,
    /** Makes the link flap: it alternates between cut and restored at this interval. */
    flapMs: ms.min(MIN_FLAP_MS).exactOptional(),
  })
  .readonly();

/** The fault rules of every link that has any. */
export const linkTableSchema = z.array(ruledLinkSchema).max(MAX_LINKS).readonly();

/**
 * Control requests for the link proxies. `set` replaces all fault rules. If `before` is given and
 * differs from the current rules, nothing changes and the response sets `isOvertaken`.
 */
export const linksRequestSchema = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('show') }),
  z.strictObject({
    do: z.literal('set'),
    links: linkTableSchema,
    before: linkTableSchema.exactOptional(),
  }),
]);

export const linksResponseSchema = z.strictObject({
  ok: z.boolean(),
  message: z.string(),
  isOvertaken: z.boolean().exactOptional(),
  /** The pid of the process that runs the link proxies. */
  pid: z.int().exactOptional(),
  links: linkTableSchema.exactOptional(),
  /** Message counts by outcome, such as lost or delayed, since the link proxies started. */
  counts: z.record(z.string(), z.number()).exactOptional(),
});

export type RuledLink = z.infer<typeof ruledLinkSchema>;
export type LinkTable = z.infer<typeof linkTableSchema>;
export type LinksRequest = z.infer<typeof linksRequestSchema>;
export type LinksResponse = z.infer<typeof linksResponseSchema>;

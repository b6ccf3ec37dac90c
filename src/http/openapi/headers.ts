/** The descriptions of all request and response headers. */
import { DURATION_PATTERN } from '../request/numbers-and-durations.ts';

interface HeaderSpec {
  readonly description: string;
  readonly schema: Readonly<Record<string, unknown>>;
}

const TEXT = { type: 'string' };
const WHOLE = { type: 'integer', format: 'int64', minimum: 0 };
const DURATION = { type: 'string', pattern: DURATION_PATTERN };

export const REQUEST_HEADERS = {
  Accept: {
    description: 'The media type of the response, if there is a choice.',
    schema: TEXT,
  },
  'Content-Type': {
    description: 'Stored with the value and returned with it; at most `contentTypeBytes`.',
    schema: TEXT,
  },
  Fence: {
    description:
      '`NAME=N`: the write is done only while N is the current fence of the lock NAME ' +
      '(percent-encoded). To renew or release a lock, it identifies the holder.',
    schema: { type: 'string', pattern: '^.+=\\d+$' },
  },
  'Idempotency-Key': {
    description: 'The write takes effect once, however often you send it with this key.',
    schema: { type: 'string', pattern: '^[!-~]{1,255}$' },
  },
  'If-Match': {
    description:
      'Proceeds only if the key is at one of these revisions: a list of ETags, or `*` for any. For a token, user or quota, name its `etag` in quotes.',
    schema: TEXT,
  },
  'If-None-Match': {
    description:
      'Proceeds only if the key is at none of these revisions, or, with `*`, does not exist. The same goes for a token, user or quota and its `etag`.',
    schema: TEXT,
  },
  'Last-Event-ID': {
    description: 'The last `id` that you received; it overrides `since`.',
    schema: WHOLE,
  },
  'Max-Staleness': {
    description: 'Responds with 503 if the data is older than this duration, such as `500ms`.',
    schema: DURATION,
  },
  'Min-Revision': {
    description: 'Waits until this replica has applied this revision.',
    schema: WHOLE,
  },
  Prefer: {
    description:
      '`redirect`: a follower responds with a 307 to the leader. `require-leader`: a replica that ' +
      'has had no leader for a second refuses at once, and one that stays unready refuses new ' +
      'watches. `wait=30`: a conditional ' +
      'GET waits up to 30 seconds for a change, and a request for a lock no longer than that. ' +
      '`progress`: a watch sends a bookmark every second. ' +
      '`exact-type`: a put or a transaction stores its content types even over that of a boolean, number, null or list. ' +
      '`stay-queued`: a request that has waited for a lock ' +
      'gets a `ticket` with its 409, to keep its position. Unknown preferences are ignored.',
    schema: TEXT,
  },
  'Synod-Process': {
    description: 'Names the process that asks for the lock: short text, percent-encoded.',
    schema: TEXT,
  },
} as const satisfies Readonly<Record<string, HeaderSpec>>;

export type RequestHeader = keyof typeof REQUEST_HEADERS;

/** Headers of every response. */
export const COMMON_HEADERS = [
  'Synod-Revision',
  'Synod-Replica',
  'Request-Id',
  'Cache-Control',
  'Cross-Origin-Resource-Policy',
] as const;
/** Response headers for callers who are not allowed to learn anything about the store. */
export const PRIVATE_HEADERS = [
  'Synod-Replica',
  'Request-Id',
  'Cache-Control',
  'Cross-Origin-Resource-Policy',
] as const;
/** The response header that names the leader. Sent whenever the replica knows the leader. */
export const LEADER_HEADER = 'Synod-Leader';

export const RESPONSE_HEADERS = {
  'Synod-Revision': {
    description:
      'The revision of the store that the response reflects; 0 if the token cannot be checked yet.',
    schema: WHOLE,
  },
  'Synod-Readable': {
    description: '`all` if the caller may read the whole range, or else a hash of the part it may.',
    schema: TEXT,
  },
  'Synod-Replica': { description: 'The id of the replica that responded.', schema: WHOLE },
  'Request-Id': { description: 'Identifies the request, for support and logs.', schema: TEXT },
  'Synod-Leader': {
    description: 'The client URL of the leader, if known.',
    schema: { type: 'string', format: 'uri' },
  },
  Allow: { description: 'The methods that the path supports.', schema: TEXT },
  'Cache-Control': {
    description:
      '`no-store`: caches must not store the response; `no-cache`: they must revalidate it ' +
      'before each use; `immutable`: it never changes.',
    schema: { type: 'string', enum: ['no-store', 'no-cache', 'max-age=31536000, immutable'] },
  },
  'Content-Disposition': { description: 'The name of the file.', schema: TEXT },
  'Content-Encoding': {
    description: 'How the content is compressed.',
    schema: { type: 'string', enum: ['br', 'gzip'] },
  },
  'Content-Security-Policy': {
    description: 'Restricts what the content can do in a browser.',
    schema: TEXT,
  },
  'Cross-Origin-Opener-Policy': {
    description: 'Isolates the web UI from cross-origin windows.',
    schema: TEXT,
  },
  'Cross-Origin-Resource-Policy': {
    description: 'Keeps pages of other origins from embedding the response.',
    schema: TEXT,
  },
  ETag: {
    description:
      'The revision that last changed the key, in quotes; for a file of the web UI, a hash of its ' +
      'content.',
    schema: { type: 'string', pattern: '^("\\d+"|W/"[0-9a-f]+")$' },
  },
  'Idempotency-Replayed': {
    description: 'This is the stored first response to the `Idempotency-Key`.',
    schema: { type: 'string', const: 'true' },
  },
  Location: {
    description: 'The URL of the same request at the leader, or of what was created.',
    schema: { type: 'string', format: 'uri-reference' },
  },
  'Preference-Applied': { description: 'The preference that was applied.', schema: TEXT },
  'Referrer-Policy': {
    description: 'The referrer policy for links in the web UI.',
    schema: TEXT,
  },
  'Retry-After': { description: 'How many seconds to wait before trying again.', schema: WHOLE },
  'Server-Timing': {
    description: 'With `trace`: how long each step of the write took, in ms.',
    schema: TEXT,
  },
  'Synod-Consistency': {
    description: 'The consistency of the read.',
    schema: { type: 'string', enum: ['linearizable', 'lease', 'local'] },
  },
  'Synod-Create-Revision': { description: 'The revision that created the key.', schema: WHOLE },
  'Synod-Hint': {
    description:
      'Advice for people, if a `+` in a key or a prefix of the query was read as a space.',
    schema: TEXT,
  },
  'Synod-Lease': { description: 'The id of the lease that the key is attached to.', schema: WHOLE },
  'Synod-Staleness': {
    description: 'The age of the data of a local read: a duration, or `unknown`.',
    schema: { type: 'string', pattern: '^(\\d+ms|unknown)$' },
  },
  'Synod-Ttl': {
    description: 'The remaining time to live of the key.',
    schema: { type: 'string', pattern: '^\\d+(ms|s)$' },
  },
  'Synod-Version': {
    description: 'How many times the key was written since it was created.',
    schema: WHOLE,
  },
  Trailer: { description: 'The headers that follow the body.', schema: TEXT },
  Vary: { description: 'The request headers that the response depends on.', schema: TEXT },
  'WWW-Authenticate': {
    description: 'How to send a token.',
    schema: { type: 'string', const: 'Bearer' },
  },
  'Access-Control-Allow-Origin': {
    description: 'Lets the web UI of another replica see that this one is ready.',
    schema: TEXT,
  },
  'X-Content-Type-Options': {
    description: 'Keeps browsers from guessing the content type.',
    schema: TEXT,
  },
} as const satisfies Readonly<Record<string, HeaderSpec>>;

export type ResponseHeader = keyof typeof RESPONSE_HEADERS;

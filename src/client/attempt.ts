/** Classifies the failure of a single request attempt against one replica. */
import type { Cutoff } from './cutoff.ts';
import type { Failure, Outcome } from './errors.ts';
import { isObject, type JsonObject } from './json.ts';
import type { BufferedResponse } from './responses.ts';

/** A failed attempt. `outcome` covers this attempt only, not earlier ones. */
export interface Failed extends Failure {
  /** Whether the attempt failed without any response. */
  readonly isSilent: boolean;
  /** How long the server asked the client to wait before retrying. */
  readonly retryAfterMs: number;
}

/**
 * The abort signals of request attempts that have not connected yet, and so have sent nothing. Only
 * tls.ts and bun-deno.ts maintain this set.
 */
export const unsent = new WeakSet<AbortSignal>();

/** The failure of a request that the runtime may have sent before, whatever its `cause` says. */
export class MaybeResent extends TypeError {}

/** Connection error codes that mean nothing was sent. Browsers do not expose them. */
const NEVER_CONNECTED: ReadonlySet<unknown> = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'UND_ERR_CONNECT_TIMEOUT',
]);
/** Certificate errors occur only in the handshake. Other TLS errors can follow the request. */
const BAD_CERTIFICATE = /^(CERT_|DEPTH_ZERO_|SELF_SIGNED_|UNABLE_TO_|ERR_TLS_CERT_)/;
const OWN_CERTIFICATE =
  /alert (certificate|bad certificate|unsupported certificate|unknown ca)|alert: (Certificate|BadCertificate|UnknownCA)/;
/** Matches OpenSSL's or Deno's message when a server replies in plaintext. Codes are unreliable. */
const NO_TLS = /:wrong version number:|type InvalidContentType/;
const MS_PER_S = 1000;

/**
 * Error statuses that only executing a write can produce. Retries are deduplicated, so such a
 * status also proves that no earlier attempt applied the write.
 */
export const DECIDED: ReadonlySet<number | undefined> = new Set([404, 409, 410, 412, 413]);

/** Requires Synod's `outcome` field too, because the status alone may come from a proxy. */
export function isDecided({ problem, status }: Failed): boolean {
  const outcome = problem?.['outcome'];
  return DECIDED.has(status) && outcome !== undefined && outcome !== 'unknown';
}

interface Unanswered {
  readonly cutoff: Cutoff;
  readonly endpoint: string;
  readonly limitMs: number;
  /** Whether the replica has answered a later request, so that this one was in no queue. */
  readonly wasOvertaken: boolean;
}

/** The failure of an attempt that has had no response in time. */
export function noAnswer({ cutoff, endpoint, limitMs, wasOvertaken }: Unanswered): Failed {
  const advice = wasOvertaken ? '' : browserAdvice();
  return {
    code: 'no_answer',
    detail: `${endpoint} did not respond within ${Math.round(limitMs)} ms${advice}`,
    outcome: unsent.has(cutoff.signal) ? 'not_applied' : 'unknown',
    retryable: true,
    isSilent: true,
    retryAfterMs: 0,
  };
}

/** Classifies an attempt that timed out or whose connection failed. */
export function failureOf(error: unknown, unanswered: Unanswered): Failed {
  const { cutoff, endpoint } = unanswered;
  if (cutoff.signal.aborted) return { cause: error, ...noAnswer(unanswered) };
  const common = { isSilent: true, retryAfterMs: 0, cause: error, retryable: true } as const;
  const isUnsent = unsent.has(cutoff.signal);
  const reason = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  const code = isObject(reason) ? reason['code'] : undefined;
  const why = reason instanceof Error && reason.message !== '' ? reason.message : String(code);
  const lost: Failed = {
    ...common,
    code: 'connection_lost',
    detail: `the connection to ${endpoint} failed: ${why}`,
    outcome: 'unknown',
  };
  if (error instanceof MaybeResent) return lost;
  const hopeless = { ...common, outcome: 'not_applied', retryable: false } as const;
  if (isUnsent && NO_TLS.test(why)) {
    const plain = endpoint.replace(/^https/, 'http');
    const detail = `${endpoint} does not speak TLS: use ${plain} if requests and tokens may go in plain text`;
    return { ...hopeless, code: 'no_tls', detail };
  }
  if (OWN_CERTIFICATE.test(why)) {
    const detail = `${endpoint} wants a valid certificate of this client: ${why.trim()}`;
    return { ...hopeless, code: 'certificate', detail, problem: { certificateOf: 'client' } };
  }
  const isTlsError =
    /^ERR_(SSL|TLS)_/.test(String(code)) || why.includes('invalid peer certificate');
  if (BAD_CERTIFICATE.test(String(code)) || (isUnsent && isTlsError)) {
    const detail = `${endpoint} does not have a certificate that is trusted here: ${why}`;
    return { ...hopeless, code: 'certificate', detail, problem: { certificateOf: 'server' } };
  }
  if (isUnsent || (NEVER_CONNECTED.has(code) && !isLater(reason))) {
    const detail = `${endpoint} cannot be reached: ${why}`;
    return { ...common, code: 'no_connection', detail, outcome: 'not_applied' };
  }
  return lost;
}

/** A page can see neither that its request is queued, nor the connections of other tabs. */
function browserAdvice(): string {
  const agent: unknown = Reflect.get(globalThis, 'navigator')?.userAgent;
  if (!String(agent).startsWith('Mozilla/')) return '';
  return (
    '. If it is up, the browser may be at its limit of six connections to a host over HTTP/1.1: ' +
    'close watches, mirrors or tabs, or use an HTTP/2 proxy'
  );
}

/**
 * Whether the error occurred after connecting. The error code is not enough, because an open
 * connection can also fail with `EHOSTUNREACH`.
 */
function isLater(error: unknown): boolean {
  const call = isObject(error) ? error['syscall'] : undefined;
  return call === 'read' || call === 'write';
}

/**
 * Classifies an error response. `isFirst` means the request cannot have been sent before this call,
 * so only this attempt's outcome counts.
 */
export function refusalOf(response: BufferedResponse, endpoint: string, isFirst: boolean): Failed {
  const { revision, status } = response;
  const problem = problemIn(response);
  const { attempt, code, detail, outcome, retryable } = problem;
  return {
    status,
    revision,
    problem,
    code: typeof code === 'string' ? code : `status_${status}`,
    detail: typeof detail === 'string' ? detail : `${endpoint} responded with status ${status}`,
    outcome: outcomeOf(isFirst && !response.mayBeResent ? (attempt ?? outcome) : outcome, status),
    retryable: retryable === true || status === 429,
    isSilent: false,
    retryAfterMs: retryAfterMsOf(response),
  };
}

/** `Retry-After` has seconds or a date. A date counts by its sender's clock, if that is known. */
function retryAfterMsOf(response: BufferedResponse): number {
  const text = response.header('retry-after') ?? '';
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text) * MS_PER_S;
  const sentMs = httpDateMs(response.header('date') ?? '') || Date.now();
  return Math.max(0, httpDateMs(text) - sentMs);
}

/** Returns 0 for anything else. The oldest format is in GMT too, but does not say so. */
function httpDateMs(text: string): number {
  if (!/ \d\d:\d\d:\d\d /.test(text)) return 0;
  return Date.parse(text.endsWith('GMT') ? text : `${text} GMT`) || 0;
}

function outcomeOf(outcome: unknown, status: number): Outcome {
  if (outcome === 'not_applied' || outcome === 'applied' || outcome === 'unknown') return outcome;
  // This response is not from Synod. A proxy may have failed after forwarding the request.
  return status < 500 ? 'not_applied' : 'unknown';
}

function problemIn({ text }: BufferedResponse): JsonObject {
  try {
    const json: unknown = JSON.parse(text);
    return isObject(json) ? json : {};
  } catch {
    return {};
  }
}

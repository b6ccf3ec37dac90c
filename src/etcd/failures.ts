/** Errors of the etcd port. Clients match on the code or the message, so both follow etcd. */
import { typeRefusal } from '../api/type-refusal.ts';
import type { Denial } from '../api/caller.ts';
import { quotaRefusal } from '../api/quota-refusal.ts';
import {
  MAX_PERMISSIONS,
  MAX_ROLES,
  MAX_ROLES_OF_USER,
  MAX_USERS,
  type UsersRefusal,
} from '../kv/access/users.ts';
import type { CommandAnswer } from '../kv/answer.ts';
import { MAX_READ_BYTES } from '../kv/transactions/read-budget.ts';
import { MAX_KEY_BYTES } from '../kv/key.ts';
import { MEMORY_REFUSAL } from '../replica/capacity/memory-pressure.ts';
import type { NotDoneReason } from '../replica/outcomes.ts';

/** The status codes of gRPC. */
export const CODE = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

export type Code = (typeof CODE)[keyof typeof CODE];

const HTTP_STATUSES: Readonly<Partial<Record<Code, number>>> = {
  [CODE.ok]: 200,
  [CODE.invalidArgument]: 400,
  [CODE.outOfRange]: 400,
  [CODE.unauthenticated]: 401,
  [CODE.permissionDenied]: 403,
  [CODE.notFound]: 404,
  [CODE.failedPrecondition]: 412,
  [CODE.resourceExhausted]: 429,
  [CODE.unimplemented]: 501,
  [CODE.unavailable]: 503,
  [CODE.deadlineExceeded]: 504,
};

/** An error for the client. It is a value, and is never thrown. */
export class Failure {
  readonly code: Code;
  readonly text: string;
  /** Trailers of gRPC or headers of HTTP, for what the text must not say. */
  readonly metadata: Readonly<Record<string, string>>;

  constructor(code: Code, text: string, metadata: Failure['metadata'] = {}) {
    this.code = code;
    this.text = text;
    this.metadata = metadata;
  }

  get httpStatus(): number {
    return HTTP_STATUSES[this.code] ?? 500;
  }
}

export function ofServer(code: keyof typeof CODE, text: string): Failure {
  return new Failure(CODE[code], `etcdserver: ${text}`);
}

export const FAILURES = {
  noLeader: ofServer('unavailable', 'no leader'),
  starting: ofServer('unavailable', 'server is starting'),
  stopped: ofServer('unavailable', 'server stopped'),
  timedOut: ofServer('unavailable', 'request timed out'),
  /** The write may have been applied, or still may be. */
  unknownOutcome: ofServer(
    'unavailable',
    'request timed out, possibly due to previous leader failure',
  ),
  deadlineExceeded: new Failure(CODE.deadlineExceeded, 'context deadline exceeded'),
  removed: ofServer('unavailable', 'the member has been permanently removed from the cluster'),
  levelTooLow: ofServer(
    'unavailable',
    'this needs a higher cluster level: upgrade every replica, then run "synod upgrade finish" or POST /v1/cluster/level',
  ),
  bug: ofServer('internal', "this is a bug in Synod: see the member's log"),
  unreadable: ofServer('unavailable', 'this member could not read its state'),
  tooManyRequests: ofServer('resourceExhausted', 'too many requests'),
  /**
   * A retryable overload error for streams. It avoids etcd's exact "too many requests" message,
   * which Go clients would convert to the non-retryable `ResourceExhausted`.
   */
  busy: ofServer('unavailable', 'too many requests for now, try again'),
  noSpace: ofServer('resourceExhausted', 'mvcc: database space exceeded'),
  noMemory: ofServer('resourceExhausted', `mvcc: database space exceeded: ${MEMORY_REFUSAL}`),
  tooLarge: ofServer('invalidArgument', 'request is too large'),

  emptyKey: ofServer('invalidArgument', 'key is not provided'),
  longKey: ofServer('invalidArgument', `key is too long: a key has at most ${MAX_KEY_BYTES} bytes`),
  keyNotFound: ofServer('invalidArgument', 'key not found'),
  valueProvided: ofServer('invalidArgument', 'value is provided'),
  leaseProvided: ofServer('invalidArgument', 'lease is provided'),
  tooManyOperations: ofServer('invalidArgument', 'too many operations in txn request'),
  duplicateKey: ofServer('invalidArgument', 'duplicate key given in txn request'),
  invalidSort: ofServer('invalidArgument', 'invalid sort option'),
  compacted: ofServer('outOfRange', 'mvcc: required revision has been compacted'),
  futureRevision: ofServer('outOfRange', 'mvcc: required revision is a future revision'),

  leaseNotFound: ofServer('notFound', 'requested lease not found'),
  leaseExists: ofServer('failedPrecondition', 'lease already exists'),
  leaseTtlTooLarge: ofServer('outOfRange', 'too large lease TTL'),

  badTransferee: ofServer('failedPrecondition', 'bad leader transferee'),

  authNotEnabled: ofServer('failedPrecondition', 'authentication is not enabled'),
  authFailed: ofServer('invalidArgument', 'authentication failed, invalid user ID or password'),
  invalidAuthChange: ofServer('invalidArgument', 'invalid auth management'),
  /** etcd clients authenticate again after `noToken` or `invalidToken`. */
  noToken: ofServer('invalidArgument', 'user name is empty'),
  invalidToken: ofServer('unauthenticated', 'invalid auth token'),
  rulesChanged: ofServer('unavailable', 'the rules of the token have changed, try again'),
  authEnabled: ofServer('unavailable', 'authentication has been enabled, try again'),
  permissionDenied: ofServer('permissionDenied', 'permission denied'),
} as const;

const TOO_MANY = `there can be ${MAX_USERS} users with ${MAX_ROLES_OF_USER} roles each, and ${MAX_ROLES} roles with ${MAX_PERMISSIONS} permissions each`;

export const USERS_FAILURES: Readonly<Record<UsersRefusal, Failure>> = {
  userExists: ofServer('failedPrecondition', 'user name already exists'),
  userAbsent: ofServer('failedPrecondition', 'user name not found'),
  roleExists: ofServer('failedPrecondition', 'role name already exists'),
  roleAbsent: ofServer('failedPrecondition', 'role name not found'),
  roleNotGranted: ofServer('failedPrecondition', 'role is not granted to the user'),
  permissionNotGranted: ofServer('failedPrecondition', 'permission is not granted to the role'),
  rootAbsent: ofServer('failedPrecondition', 'root user does not exist'),
  rootWithoutRole: ofServer('failedPrecondition', 'root user does not have root role'),
  rootNeeded: FAILURES.invalidAuthChange,
  tooMany: ofServer('failedPrecondition', TOO_MANY),
};

const NOT_DONE: Readonly<Record<NotDoneReason, Failure>> = {
  noLeader: FAILURES.noLeader,
  notReady: FAILURES.noLeader,
  overloaded: FAILURES.tooManyRequests,
  deadline: FAILURES.timedOut,
  closing: FAILURES.stopped,
  diskFull: FAILURES.noSpace,
  memoryFull: FAILURES.noMemory,
  responsesFull: FAILURES.tooManyRequests,
  removed: FAILURES.removed,
  levelTooLow: FAILURES.levelTooLow,
};

export function notDone(reason: NotDoneReason): Failure {
  return NOT_DONE[reason];
}

const DENIALS: Readonly<
  Record<
    Exclude<Denial['type'], 'badCertificate' | 'closed' | 'expiredToken' | 'forbidden'>,
    Failure
  >
> = {
  // `etcdctl endpoint health` treats exactly this message as healthy.
  unknownName: FAILURES.permissionDenied,
  noToken: FAILURES.noToken,
  invalidToken: FAILURES.invalidToken,
  tokensUnknown: FAILURES.starting,
  jwtUnchecked: ofServer('unavailable', 'the JWT cannot be checked yet'),
  overRate: FAILURES.tooManyRequests,
};

/** Clients and proxies limit the size of metadata, and a right can name two long keys. */
const RIGHT_BYTES = 256;

export function denied(denial: Denial): Failure {
  if (denial.type === 'forbidden') {
    const { code, text } = FAILURES.permissionDenied;
    const right = Buffer.from(String(denial.why.values['right'])).toString('utf8', 0, RIGHT_BYTES);
    return new Failure(code, text, { 'synod-missing-right': headerText(right) });
  }
  if (denial.type === 'expiredToken')
    return new Failure(
      CODE.unauthenticated,
      `${FAILURES.invalidToken.text}, because ${denial.why.text}`,
    );
  if (denial.type !== 'badCertificate' && denial.type !== 'closed') return DENIALS[denial.type];
  const why = typeof denial.why === 'string' ? denial.why : denial.why.text;
  return new Failure(FAILURES.noToken.code, `${FAILURES.noToken.text}, because ${why}`);
}

/** Percent-encodes a text as gRPC does its messages. A header cannot end with a space. */
export function headerText(text: string): string {
  return Buffer.from(text)
    .toString('latin1')
    .replaceAll(/[^ -$&-~]| $/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

export const READS_TOO_MUCH = ofServer(
  'invalidArgument',
  `request is too large: the comparisons and ranges of a txn look at no more than ${MAX_READ_BYTES} ` +
    'bytes; use smaller ranges, and compare mod_revision instead of value',
);

const REFUSALS: Readonly<Partial<Record<CommandAnswer['type'], Failure>>> = {
  forbidden: FAILURES.permissionDenied,
  keyAbsent: FAILURES.keyNotFound,
  leaseGone: FAILURES.leaseNotFound,
  leaseExists: FAILURES.leaseExists,
  tooManyLeases: ofServer('resourceExhausted', 'too many leases'),
  alreadyCompacted: FAILURES.compacted,
  futureRevision: FAILURES.futureRevision,
  tooManyKeys: FAILURES.tooLarge,
  tooManyScanned: FAILURES.tooLarge,
  resultTooLarge: FAILURES.tooLarge,
};

/** The error to report if the state machine refused the command; otherwise `undefined`. */
export function refusalIn(answer: CommandAnswer): Failure | undefined {
  // Not `ResourceExhausted`, which clients take for a rate limit or a full cluster.
  if (answer.type === 'quotaExceeded')
    return ofServer('failedPrecondition', `quota exceeded: ${quotaRefusal(answer)}`);
  if (answer.type === 'wrongType')
    return ofServer(
      'failedPrecondition',
      `${typeRefusal(answer.key)}: to make the key a string, delete it first`,
    );
  if (answer.type === 'tooManyScanned' && answer.max === MAX_READ_BYTES) return READS_TOO_MUCH;
  return answer.type === 'usersRefused' ? USERS_FAILURES[answer.reason] : REFUSALS[answer.type];
}

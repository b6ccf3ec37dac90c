/**
 * How to provoke each documented status of each route. Most ways are the same for all routes; the
 * others are listed by operation. A status without a way is an error, so a new one must be added
 * here.
 */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { setImmediate as nextTurn } from 'node:timers/promises';
import { vi } from 'vitest';
import { ADMIN_RULES } from '../../../src/kv/access/rules.ts';
import { digestOf, formatCursor } from '../../../src/http/request/cursor.ts';
import type { HttpLimits } from '../../../src/http/limits.ts';
import { exampleTarget } from '../../../src/http/openapi/document.ts';
import type { Route } from '../../../src/http/route-spec.ts';
import type { RequestedLifetime } from '../../../src/kv/lifetime.ts';
import type { ChangeReport } from '../../../src/transport/membership-request.ts';
import type { Backup } from '../../../src/replica/state/backup.ts';
import { addToken, bearer, turnOn } from '../access/tokens.ts';
import { CLUSTER_ID, type MemoryReplica } from '../memory-replica.ts';

export interface ResponseSetup {
  readonly limits?: Partial<HttpLimits>;
  /** Prepares the replica before the request. */
  prepare?(replica: MemoryReplica): void | Promise<void>;
  /** Replaces that of the example. */
  readonly query?: string;
  readonly rest?: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The announced length of the body. If it is longer than the body, the rest never arrives. */
  readonly length?: number;
  /** Time stands still for the server. */
  readonly isTimeStopped?: true;
  /** Sends a different request with the same idempotency key first. */
  readonly isOtherFirst?: true;
  /** There is no admin token, and the request has none either. */
  readonly isAnonymous?: true;
}

export const ADMIN_TOKEN = 'the-token-of-the-admin';
const BY_ADMIN = { Authorization: `Bearer ${ADMIN_TOKEN}` };

const QUORUM = {
  voters: [1, 2, 3],
  nonVoting: [],
  quorums: { phase1: 2, phase2: 2 },
  reachable: [1, 2, 3],
  tolerates: 1,
};
const REPORT: ChangeReport = {
  epoch: 2,
  before: QUORUM,
  after: QUORUM,
  warnings: [],
  warningCodes: [],
};

/** For the second page of the example. */
const HISTORY_CURSOR = formatCursor(
  { revision: 1, next: '1' },
  digestOf([CLUSTER_ID, 'history', 'greeting', 10]),
);

function put(
  replica: MemoryReplica,
  key: string,
  text: string,
  lifetime?: RequestedLifetime,
): void {
  const operation = {
    ...({ type: 'put', key, value: Buffer.from(text), prev: false } as const),
    contentType: 'text/plain',
    ...(lifetime === undefined ? {} : { lifetime }),
  };
  replica.write(operation, { deadlineMs: 1000 }, () => {});
}

const greeting = (replica: MemoryReplica): void => put(replica, 'greeting', 'hello');
const twice = (replica: MemoryReplica): void => {
  greeting(replica);
  greeting(replica);
};
function granted(replica: MemoryReplica): void {
  replica.write({ type: 'leaseGrant', ttlMs: 10_000 }, { deadlineMs: 1000 }, () => {});
}

function withDestination(replica: MemoryReplica): void {
  const destination = { name: 'tape', event: 'good' } as const;
  const operation = { type: 'recordBackup', wallMs: 1, everyMs: 1, destination } as const;
  replica.write(operation, { deadlineMs: 1000 }, () => {});
}

function withUser(replica: MemoryReplica): void {
  replica.unapplied.push({ type: 'usersChange', change: { type: 'userAdd', user: 'ann' } });
}

function withQuota(replica: MemoryReplica): void {
  replica.write({ type: 'quotaSet', prefix: 'shop/' }, { deadlineMs: 1000 }, () => {});
}

/** A lease with a key, so that the response has to read from the disk. */
const leased = (replica: MemoryReplica): void => {
  granted(replica);
  put(replica, 'greeting', 'hello', { type: 'lease', lease: 1 });
};
/** The fence is 1. */
const locked = (replica: MemoryReplica): void => {
  const operation = { type: 'lockAcquire', name: 'jobs', ttlMs: 10_000, waitMs: 0 } as const;
  replica.write(operation, { deadlineMs: 1000 }, () => {});
};
/** The revision of a read leaves the history before its first page is read. */
const forgotten = (replica: MemoryReplica): void => {
  const { log, store } = replica;
  leased(replica);
  vi.spyOn(store, 'page').mockImplementationOnce((query, done) => {
    greeting(replica);
    void nextTurn()
      .then(() => log.discardHistory(store.revision))
      .then(() => store.page(query, done));
  });
};

/** History before revision 2 is no longer kept. */
const compacted = async (replica: MemoryReplica): Promise<void> => {
  twice(replica);
  await nextTurn();
  await replica.log.discardHistory(2);
  replica.oldestSlot = 2;
};
const ordered = (replica: MemoryReplica): void => {
  replica.orderOutcome = { type: 'changed', report: REPORT };
};
const planned = (replica: MemoryReplica): void => {
  replica.orderOutcome = { type: 'planned', report: REPORT };
};
/** Reads from the disk fail. */
const broken = (replica: MemoryReplica): void => {
  const error = new Error('the disk is gone');
  const page = { type: 'ahead', revision: 0 } as const;
  replica.store.page = (_, done) => done(error, page);
  replica.store.changes = (_, done) => done(error, { type: 'changes', changes: [], upTo: 0 });
  replica.store.keyHistory = (_, done) => done(error, { entries: [], more: false });
  replica.logEntries = (_, done) => done({ type: 'failed', error: new Error('damaged') });
};

/** An empty backup. */
const backedUp = (replica: MemoryReplica): void => {
  const backup: Backup = {
    clusterId: '0123456789abcdef0123456789abcdef',
    slot: 7,
    next: (done) => done(undefined, undefined),
    close: () => {},
  };
  replica.backupOutcome = { type: 'backup', backup };
};

/** Lets all requests about the cluster and about tokens succeed. */
export function arrangeAll(replica: MemoryReplica): void {
  withUser(replica);
  withToken(replica);
  planned(replica);
  backedUp(replica);
}

const TOO_MANY_HEADERS = Object.fromEntries(
  Array.from({ length: 101 }, (_, at) => [`f${at}`, 'x']),
);

const COMMON_PROBLEMS: Readonly<Record<number, ResponseSetup>> = {
  307: {
    headers: { Prefer: 'redirect' },
    prepare: (replica) => {
      replica.leaderId = 2;
    },
  },
  // Pages for browsers ignore the query, but take no body.
  400: { query: '?no-such-parameter', body: '{}' },
  401: { isAnonymous: true, prepare: (replica) => void turnOn(replica) },
  403: {
    headers: bearer('helpless'),
    prepare: (replica) => {
      void addToken(replica, 'helpless', []);
      void turnOn(replica);
    },
  },
  408: { limits: { headersMs: 100, receiveMs: 100 }, length: 100, body: '{' },
  412: { headers: { Fence: 'jobs=999' } },
  413: { length: 1_000_000_000, body: '' },
  415: { headers: { 'Content-Encoding': 'gzip' } },
  417: { headers: { Expect: 'wonders' } },
  421: { headers: { 'Accept-Language': 'en' }, isAnonymous: true },
  422: { headers: { 'Idempotency-Key': 'once' }, isOtherFirst: true },
  429: {
    headers: bearer('slow'),
    isTimeStopped: true,
    isOtherFirst: true,
    prepare: (replica) => {
      void addToken(replica, 'slow', ADMIN_RULES, 1);
      void turnOn(replica);
    },
  },
  431: { headers: TOO_MANY_HEADERS },
  500: { prepare: broken },
  503: { limits: { inFlightRequests: 0 } },
  504: {
    prepare: (replica) => {
      replica.plannedWrites.push({ type: 'unknown', reason: 'deadline' });
      replica.orderOutcome = { type: 'unknown', reason: 'steppedDown' };
    },
  },
  507: {
    prepare: (replica) => {
      replica.plannedWrites.push({ type: 'notApplied', reason: 'diskFull' });
    },
  },
};

const ORDER: Readonly<Record<number, ResponseSetup>> = {
  200: { prepare: planned },
  409: {},
};
const OUTDATED: ResponseSetup = { headers: { 'If-Match': '"999"' } };
const tooMany = (type: 'tooManyQuotas' | 'tooManyDestinations'): ResponseSetup => ({
  prepare: (replica) => {
    replica.plannedWrites.push({ type: 'applied', slot: 1, answer: { type, revision: 0 } });
  },
});
/** The leader's clock went back, so that two revisions were written at one time. */
const AMBIGUOUS: ResponseSetup = {
  query: '?agoMs=1',
  prepare: ({ store }) => {
    const matches = [1, 2].map((revision) => ({ revision, wallMs: 1 }));
    Object.assign(store.timeline, { revisionsAt: () => matches });
  },
};
const withToken = (replica: MemoryReplica): void => void addToken(replica, 'ci', []);

/** A response that continues after its start. */
const BEGINNING: Readonly<Record<number, ResponseSetup>> = {
  ...ORDER,
  202: { prepare: ordered, query: '' },
};

const READINESS: Readonly<Record<number, ResponseSetup>> = {
  200: {},
  503: {
    prepare: (replica) => {
      replica.ready = false;
    },
  },
};

const OF_OPERATION: Readonly<Record<string, Readonly<Record<number, ResponseSetup>>>> = {
  putKey: {
    200: { prepare: greeting },
    201: {},
    404: { query: '?lease=999' },
    409: { query: '?lease=keep', prepare: (replica) => void (replica.level = 9) },
  },
  getKey: {
    200: { prepare: greeting },
    304: { prepare: greeting, headers: { 'If-None-Match': '"1"' } },
    404: { rest: 'absent' },
    410: { prepare: compacted, query: '?revision=1' },
    412: { headers: { 'If-Match': '"999"' } },
    500: {
      query: '?revision=1',
      prepare: (replica) => {
        greeting(replica);
        broken(replica);
      },
    },
  },
  deleteKey: { 200: { prepare: greeting }, 404: { rest: 'absent' } },
  incrementKey: { 200: {}, 409: { prepare: (replica) => put(replica, 'visits', 'many') } },
  keyHistory: {
    200: { prepare: twice },
    404: { rest: 'absent' },
    410: { prepare: compacted, query: `?limit=10&cursor=${HISTORY_CURSOR}` },
  },
  listKeys: { 200: { prepare: twice }, 410: { prepare: compacted, query: '?revision=1' } },
  deleteRange: {
    200: { prepare: greeting },
    413: {
      query: '?prefix=&all',
      prepare: (replica) => {
        for (let at = 0; at < 1001; at += 1) put(replica, `key ${at}`, '');
      },
    },
  },
  transact: {
    200: {},
    409: { prepare: (replica) => put(replica, 'visits', 'many') },
    404: { body: '{"then":[{"op":"put","key":"a","value":"","lease":"999"}]}' },
    412: { body: '{"if":[{"key":"absent","exists":true}],"then":[]}' },
  },
  watch: {
    200: { prepare: twice },
    503: { limits: { watches: 0 } },
    410: { prepare: compacted, query: '?prefix=&since=1' },
  },
  compact: {
    200: { prepare: greeting },
    410: {
      prepare: (replica) => {
        greeting(replica);
        replica.write({ type: 'compact', revision: 1 }, { deadlineMs: 1000 }, () => {});
      },
    },
  },
  grantLease: { 201: {}, 409: { prepare: granted, body: '{"ttl":"10s","id":"1"}' } },
  listLeases: { 200: { prepare: leased }, 410: { prepare: forgotten } },
  getLease: {
    200: { prepare: leased },
    404: {},
    410: { prepare: forgotten },
    500: {
      prepare: (replica) => {
        leased(replica);
        broken(replica);
      },
    },
  },
  renewLease: { 200: { prepare: granted }, 404: {} },
  revokeLease: { 200: { prepare: leased }, 404: {} },
  acquireLock: { 201: {}, 409: { prepare: locked, body: '{"ttl":"10s"}' } },
  listLocks: { 200: { prepare: locked }, 410: { prepare: forgotten } },
  getLock: { 200: { prepare: locked }, 404: {} },
  renewLock: { 200: { prepare: locked } },
  releaseLock: { 200: { prepare: locked } },
  events: { 200: {} },
  cluster: { 200: {} },
  transferLeadership: { 200: {}, 409: { body: '{"to":3}' } },
  setQuorums: ORDER,
  raiseLevel: ORDER,
  addMember: BEGINNING,
  moveMember: ORDER,
  removeMember: ORDER,
  promoteMember: ORDER,
  setPriority: ORDER,
  setReadLease: ORDER,
  removeReadLease: ORDER,
  replaceMember: BEGINNING,
  getAccess: { 200: {} },
  getOwnAccess: { 200: {} },
  switchAccess: {
    200: {},
    409: { isAnonymous: true },
    // The example would turn off what the second request is to meet.
    429: { ...COMMON_PROBLEMS[429], body: '{"enabled":true}' },
  },
  createToken: { 201: {}, 409: { prepare: withToken, body: '{"name":"ci","rules":[]}' } },
  changeToken: { 412: OUTDATED, 200: { prepare: withToken }, 404: {}, 409: { isAnonymous: true } },
  renewToken: { 412: OUTDATED, 200: { prepare: withToken }, 404: {}, 409: { isAnonymous: true } },
  deleteToken: { 412: OUTDATED, 200: { prepare: withToken }, 404: {}, 409: { isAnonymous: true } },
  listUsers: { 200: { prepare: withUser } },
  setUserRates: { 412: OUTDATED, 200: { prepare: withUser }, 404: {}, 409: { isAnonymous: true } },
  listQuotas: { 200: {} },
  setQuota: { 412: OUTDATED, 200: {}, 409: tooMany('tooManyQuotas') },
  deleteQuota: { 412: OUTDATED, 200: { prepare: withQuota }, 404: {} },
  backup: {
    200: { prepare: backedUp },
  },
  backupLog: {
    500: {
      prepare: (replica) => {
        replica.logEntries = (_, done) => done({ type: 'failed', error: new Error('damaged') });
        twice(replica);
      },
    },
    200: {},
    410: { prepare: compacted },
  },
  recordBackup: { 200: {}, 409: tooMany('tooManyDestinations') },
  expectBackups: { 200: {}, 409: tooMany('tooManyDestinations') },
  retireDestination: { 200: { prepare: withDestination }, 404: {} },
  moment: {
    200: {},
    409: AMBIGUOUS,
    410: { prepare: compacted, query: '?revision=1' },
  },
  listChanges: {
    200: { prepare: twice },
    500: {
      prepare: (replica) => {
        twice(replica);
        broken(replica);
      },
    },
  },
  undoPlan: {
    500: {
      headers: bearer('narrow'),
      prepare: (replica) => {
        twice(replica);
        void addToken(replica, 'narrow', [{ allow: 'write', keys: 'a/' }]);
        void turnOn(replica);
        broken(replica);
      },
    },
    200: { prepare: twice },
    410: { prepare: compacted },
  },
  readLog: { 200: { prepare: twice }, 410: { prepare: compacted } },
  readSlot: { 200: { prepare: greeting }, 404: { rest: '999' }, 410: { prepare: compacted } },
  limits: { 200: {} },
  traffic: { 200: {} },
  logLevel: { 200: {} },
  setLogLevel: { 200: {} },
  clusterReports: { 200: {} },
  clusterLoad: { 200: {} },
  livez: { 200: {} },
  metrics: { 200: {} },
  readyz: READINESS,
  check: READINESS,
  openapi: { 200: {} },
  docs: { 200: {} },
  home: { 302: {}, 404: { headers: { Accept: '*/*' } } },
  pageStart: { 308: {} },
  page: { 200: {}, 304: { headers: { 'If-None-Match': '*' } }, 404: { rest: 'absent.js' } },
};

/** Throws if there is no way to provoke the status. */
export function setupOf({ spec }: Route, status: number): ResponseSetup {
  const setup = OF_OPERATION[spec.id]?.[status] ?? COMMON_PROBLEMS[status];
  if (setup === undefined) throw new Error(`how is ${spec.id} brought to response ${status}?`);
  // The outcome of a dry run is never unknown.
  return status === 504 && spec.example.query === '?dryRun' ? { ...setup, query: '' } : setup;
}

/** The bytes of the request: the example of the operation with the changes of the setup. */
export function requestOf({ method, path, spec }: Route, setup: ResponseSetup, isFirst = false) {
  const { example } = spec;
  const { rest = example.rest ?? '', body = example.body ?? '' } = setup;
  const query = setup.query ?? example.query ?? '';
  const target = exampleTarget(path, { rest, query });
  const length = setup.length ?? Buffer.byteLength(body);
  const other = isFirst ? { 'Content-Type': 'application/json;charset=utf-8' } : {};
  const token = spec.access === 'writeAccess' && setup.isAnonymous !== true ? BY_ADMIN : {};
  const headers = { Host: 'a', ...token, ...example.headers, ...setup.headers, ...other };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  const framed = length === 0 ? '' : `Content-Length: ${length}\r\n`;
  const bytes = `${method} ${target} HTTP/1.1\r\n${lines.join('')}${framed}\r\n${body}`;
  return { target, bytes };
}

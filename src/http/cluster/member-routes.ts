/**
 * Changes the members and the quorums of the cluster. Any replica accepts these requests; the
 * leader checks the change and executes it. With `?dryRun`, the response only shows the voters and
 * quorums before and after.
 */
import type { FastifyInstance } from 'fastify';
import type { z } from 'zod';
import { DEFAULT_READ_LEASE_MS } from '../../config/read-lease-length.ts';
import { unreachable } from '../../runtime/assert.ts';
import { warningFields } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import type {
  ChangeReport,
  RequestedChange,
  MembershipOutcome,
  QuorumReport,
} from '../../transport/membership-request.ts';
import { whileAllowed } from '../access/further-rights.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone, unknownOutcome } from '../response/outcome.ts';
import { Problem, problemOf } from '../problem.ts';
import { expectNoBody, readJson } from '../request/body.ts';
import { NOTE } from '../request/note.ts';
import { parseWhole } from '../request/numbers-and-durations.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { DRY_RUN, parseQuery } from '../request/query.ts';
import { quoteBytes } from '../request/quoting.ts';
import { noteIn } from '../request/write.ts';
import { eventualQuorums } from './eventual-quorums.ts';
import {
  addMemberSchema,
  changeReportSchema,
  levelReportSchema,
  MAX_ID,
  moveMemberSchema,
  replaceMemberSchema,
  setPrioritySchema,
  setQuorumsSchema,
  setReadLeaseSchema,
} from './schemas.ts';
import {
  COMMON_PROBLEMS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  OUTCOME_UNKNOWN,
  type PathParameter,
  type RouteSpec,
  UNSUPPORTED_CONDITION_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';

export async function memberRoutes(app: FastifyInstance): Promise<void> {
  app.put('/v1/cluster/quorums', route(QUORUMS, serveQuorums));
  app.post('/v1/cluster/level', route(LEVEL, serveLevel));
  app.post('/v1/cluster/members', route(ADD, serveAdd));
  app.put('/v1/cluster/members/:id(.+)', route(MOVE, serveMove));
  app.delete('/v1/cluster/members/:id(.+)', route(REMOVE, serveRemove));
  app.post('/v1/cluster/members/:id(.+)/promote', route(PROMOTE, servePromote));
  app.post('/v1/cluster/members/:id(.+)/replace', route(REPLACE, serveReplace));
  app.put('/v1/cluster/members/:id(.+)/read-lease', route(LEASE_ON, serveLeaseOn));
  app.delete('/v1/cluster/members/:id(.+)/read-lease', route(LEASE_OFF, serveLeaseOff));
  app.put('/v1/cluster/members/:id(.+)/priority', route(PRIORITY, servePriority));
}

const MEMBER_IN_PATH: PathParameter = {
  name: 'id',
  description: 'The id of a replica.',
  schema: { type: 'integer', format: 'int64', minimum: 1, maximum: MAX_ID },
};

const ADDRESS = '"peerUrl":"http://127.0.0.1:7631","clientUrl":"http://127.0.0.1:7630"';

const reportContent = { 'application/json': { type: 'json', schema: changeReportSchema } } as const;

/** Spec fields shared by all routes that change the membership. */
const change = {
  tag: 'Cluster',
  access: 'writeCluster',
  query: { dryRun: DRY_RUN, note: NOTE },
  headers: ['Prefer'],
} as const;

const CHANGED = {
  200: { description: 'The change was made, or the dry run succeeded.', content: reportContent },
} as const;
const STARTED = {
  ...CHANGED,
  202: {
    description: 'The change has started: the new member still has to catch up.',
    content: reportContent,
  },
} as const;

const CHANGE_PROBLEMS = [
  ...COMMON_PROBLEMS,
  ...UNSUPPORTED_CONDITION_PROBLEMS,
  ...NOT_DONE,
  ...OUTCOME_UNKNOWN,
  'membership_refused',
] as const;

const QUORUMS = {
  ...change,
  id: 'setQuorums',
  summary: 'Set the quorum sizes',
  description: 'Sets how many voters each phase of Paxos needs.',
  body: { type: 'json', schema: setQuorumsSchema, limit: 'jsonBytes' },
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { query: '?dryRun', headers: JSON_TYPE, body: '{"phase1":2,"phase2":2}' },
} as const satisfies RouteSpec;

const LEVEL = {
  ...change,
  id: 'raiseLevel',
  summary: 'Finish an upgrade',
  description:
    'Lets the cluster use the new features of this version. Every member must already run it. ' +
    'After this, the only way back to an older version is a backup.',
  responses: {
    200: jsonResponse(
      levelReportSchema,
      'The upgrade is finished (possibly earlier), or the dry run succeeded.',
    ),
  },
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: { query: '?dryRun' },
} as const satisfies RouteSpec;

const ADD = {
  ...change,
  id: 'addMember',
  summary: 'Add a member',
  description:
    'The new member first follows without a vote. It becomes a voter once it has caught up.',
  body: { type: 'json', schema: addMemberSchema, limit: 'jsonBytes' },
  responses: STARTED,
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { query: '?dryRun', headers: JSON_TYPE, body: `{"id":4,${ADDRESS}}` },
} as const satisfies RouteSpec;

const MOVE = {
  ...change,
  id: 'moveMember',
  summary: 'Change the address of a member',
  description: 'Tells the cluster where a member can be reached from now on.',
  pathParameter: MEMBER_IN_PATH,
  body: { type: 'json', schema: moveMemberSchema, limit: 'jsonBytes' },
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { rest: '3', query: '?dryRun', headers: JSON_TYPE, body: `{${ADDRESS}}` },
} as const satisfies RouteSpec;

const REMOVE = {
  ...change,
  id: 'removeMember',
  summary: 'Remove a member',
  description: 'By the time of the response, the member has lost its vote.',
  pathParameter: MEMBER_IN_PATH,
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: { rest: '3', query: '?dryRun' },
} as const satisfies RouteSpec;

const PROMOTE = {
  ...change,
  id: 'promoteMember',
  summary: 'Make a member a voter',
  description: 'For a member that was added as `nonVoting`.',
  pathParameter: MEMBER_IN_PATH,
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: { rest: '4', query: '?dryRun' },
} as const satisfies RouteSpec;

const REPLACE = {
  ...change,
  id: 'replaceMember',
  summary: 'Replace a member',
  description: 'The new member takes over the vote of the old one, once it has caught up.',
  pathParameter: MEMBER_IN_PATH,
  body: { type: 'json', schema: replaceMemberSchema, limit: 'jsonBytes' },
  responses: STARTED,
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { rest: '3', query: '?dryRun', headers: JSON_TYPE, body: `{"id":4,${ADDRESS}}` },
} as const satisfies RouteSpec;

const LEASE_ON = {
  ...change,
  id: 'setReadLease',
  summary: 'Turn on the read lease of a member',
  description:
    'Lets the member serve `?consistency=lease` without asking the others. Every write then ' +
    'waits for it, and the clocks must have bounded drift. Repeating this changes nothing.',
  pathParameter: MEMBER_IN_PATH,
  body: { type: 'json', schema: setReadLeaseSchema, limit: 'jsonBytes' },
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { rest: '3', query: '?dryRun', headers: JSON_TYPE, body: '{"lengthMs":1000}' },
} as const satisfies RouteSpec;

const LEASE_OFF = {
  ...change,
  id: 'removeReadLease',
  summary: 'Turn off the read lease of a member',
  description: 'Also works while the member is down. Repeating this changes nothing.',
  pathParameter: MEMBER_IN_PATH,
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: { rest: '3', query: '?dryRun' },
} as const satisfies RouteSpec;

const PRIORITY = {
  ...change,
  id: 'setPriority',
  summary: 'Set the priority of a member',
  description:
    'A healthy voter that has caught up takes over from a leader with a lower priority. ' +
    'Elections ignore priorities. Repeating this changes nothing.',
  pathParameter: MEMBER_IN_PATH,
  body: { type: 'json', schema: setPrioritySchema, limit: 'jsonBytes' },
  responses: CHANGED,
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { rest: '3', query: '?dryRun', headers: JSON_TYPE, body: '{"priority":10}' },
} as const satisfies RouteSpec;

/** Adds a member to the cluster. A new voter stays non-voting until it has caught up. */
function serveAdd(exchange: HttpExchange): void {
  withBody(exchange, ADD, ({ id, role = 'voter', ...address }) => ({
    type: 'add',
    id,
    address,
    role: role === 'voter' ? 'joining' : role,
  }));
}

function serveMove(exchange: HttpExchange): void {
  const id = parseMemberId(exchange);
  withBody(exchange, MOVE, (address) => ({ type: 'move', id, address }));
}

function serveRemove(exchange: HttpExchange): void {
  withoutBody(exchange, { type: 'remove', id: parseMemberId(exchange) });
}

function servePromote(exchange: HttpExchange): void {
  withoutBody(exchange, { type: 'promote', id: parseMemberId(exchange) });
}

/** Replaces the cluster member named in the URL with the one described in the request body. */
function serveReplace(exchange: HttpExchange): void {
  const id = parseMemberId(exchange);
  withBody(exchange, REPLACE, ({ id: by, ...address }) => ({ type: 'replace', id, by, address }));
}

function serveLeaseOn(exchange: HttpExchange): void {
  const id = parseMemberId(exchange);
  withBody(exchange, LEASE_ON, ({ lengthMs = DEFAULT_READ_LEASE_MS }) => ({
    type: 'readLease',
    id,
    readLeaseMs: lengthMs,
  }));
}

function serveLeaseOff(exchange: HttpExchange): void {
  withoutBody(exchange, { type: 'readLease', id: parseMemberId(exchange), readLeaseMs: 0 });
}

function servePriority(exchange: HttpExchange): void {
  const id = parseMemberId(exchange);
  withBody(exchange, PRIORITY, ({ priority }) => ({ type: 'priority', id, priority }));
}

function serveQuorums(exchange: HttpExchange): void {
  withBody(exchange, QUORUMS, (quorums) => ({ type: 'quorums', quorums }));
}

/** Finishes an upgrade by raising the cluster level, which enables this version's features. */
function serveLevel(exchange: HttpExchange): void {
  withoutBody(exchange, { type: 'level', level: NEWEST_LEVEL });
}

function parseMemberId(exchange: HttpExchange): ReplicaId {
  const id = parseWhole(exchange.target.rest);
  if (id !== undefined && id >= 1 && id <= MAX_ID) return id;
  const given = quoteBytes(exchange.target.rest);
  const detail = `the id of a replica must be a whole number from 1 to ${MAX_ID}, not ${given}`;
  throw new Problem('invalid_parameter', detail, { extra: { parameter: 'id' } });
}

interface ChangeOptions {
  readonly dryRun: boolean;
  readonly note: string | undefined;
}

function parseChangeOptions(exchange: HttpExchange): ChangeOptions {
  const query = parseQuery(exchange, change.query);
  return { dryRun: query.flag('dryRun'), note: noteIn(query) };
}

function withoutBody(exchange: HttpExchange, order: RequestedChange): void {
  const options = parseChangeOptions(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  sendOrder(exchange, order, options);
}

function withBody<Schema extends z.ZodType>(
  exchange: HttpExchange,
  { body }: { readonly body: { readonly schema: Schema } },
  orderOf: (json: z.infer<Schema>) => RequestedChange,
): void {
  const options = parseChangeOptions(exchange);
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, body.schema, (json) => sendOrder(exchange, orderOf(json), options));
}

const UNANSWERED_DRY_RUN =
  'the leader did not answer the dry run: too few replicas may be up or able to reach each other';

function sendOrder(
  exchange: HttpExchange,
  order: RequestedChange,
  { dryRun, note }: ChangeOptions,
): void {
  if (!dryRun) exchange.willChange(replicasIn(order), note);
  whileAllowed(exchange, () => {
    exchange.context.replica.changeMembership(order, dryRun, (outcome) =>
      dryRun && outcome.type === 'unknown'
        ? exchange.refuse(new Problem('deadline', UNANSWERED_DRY_RUN))
        : respond(exchange, order, outcome),
    );
  });
}

function replicasIn(order: RequestedChange): readonly string[] {
  if (order.type === 'replace') return [`${order.id}`, `${order.by}`];
  return 'id' in order ? [`${order.id}`] : [];
}

/** Responds with 202 if a new member still has to catch up. */
function respond(exchange: HttpExchange, order: RequestedChange, outcome: MembershipOutcome): void {
  const { revision } = exchange.context.replica;
  switch (outcome.type) {
    case 'planned': {
      const { report } = outcome;
      const eventually = eventualQuorums(exchange.context.replica.membership(), order, report);
      const json = jsonReport(order, { ...report, eventually }, true);
      return exchange.respondJson(200, revision, json);
    }
    case 'changed': {
      const isUnfinished = order.type === 'add' || order.type === 'replace';
      return exchange.respondJson(
        isUnfinished ? 202 : 200,
        revision,
        jsonReport(order, outcome.report, false),
      );
    }
    case 'refused':
      return exchange.refuse(problemOf('membership_refused', outcome.reasonCode));
    case 'notApplied':
      return exchange.refuse(notDone(outcome.reason));
    case 'unknown':
      return exchange.refuse(unknownOutcome(outcome.reason));
    default:
      return unreachable(outcome);
  }
}

function jsonReport(
  order: RequestedChange,
  { after, before, epoch, ...rest }: ChangeReport & { eventually?: QuorumReport | undefined },
  dryRun: boolean,
): string {
  const level = order.type === 'level' ? { level: order.level } : {};
  return JSON.stringify({
    dryRun,
    epoch,
    ...level,
    before,
    after,
    eventually: rest.eventually,
    ...warningFields(rest.warningCodes),
  });
}

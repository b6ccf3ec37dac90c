/** Cluster-wide routes: status, leadership transfer, compaction and membership. */
import type { FastifyInstance } from 'fastify';
import { NAMED_CALLERS } from '../../monitoring/metrics/load-rows.ts';
import { loadIn, type MemberReport } from '../../monitoring/reports/cluster-reports.ts';
import {
  electionRefusal,
  successorRefusal,
  successorWarnings,
} from '../../replica/membership/successor-rules.ts';
import type { ReplicaStatus } from '../../host/api.ts';
import { unreachable } from '../../runtime/assert.ts';
import { notice, reasonFields, warningFields } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { TransferOutcome } from '../../replica/outcomes.ts';
import { whileAllowed } from '../access/further-rights.ts';
import type { HttpContext } from '../context.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';
import { Problem, problemOf } from '../problem.ts';
import { expectNoBody, expectNoInput, readJson } from '../request/body.ts';
import { readLatest } from '../request/consistency.ts';
import { NOTE } from '../request/note.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { DRY_RUN, parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import {
  clusterSchema,
  compactDoneSchema,
  compactSchema,
  loadSchema,
  reportsSchema,
  transferResponseSchema,
  transferLeadershipSchema,
} from './schemas.ts';
import {
  COMMON_PROBLEMS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  LOCAL_READ_PROBLEMS,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  type RouteSpec,
  UNSUPPORTED_CONDITION_PROBLEMS,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';
import { noteIn, parseWriteOptions, write } from '../request/write.ts';
import { memberRoutes } from './member-routes.ts';
import { route } from '../router.ts';
import { type Compact, MAX_RAISED_REVISION } from '../../kv/revisions.ts';

export async function clusterRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/cluster', route(CLUSTER, serveCluster));
  app.get('/v1/cluster/reports', route(REPORTS, serveReports));
  app.get('/v1/cluster/load', route(LOAD, serveLoad));
  app.post('/v1/cluster/leader', route(TRANSFER, serveLeaderTransfer));
  app.post('/v1/compact', route(COMPACT, serveCompact));
  app.register(memberRoutes);
}

const CLUSTER = {
  id: 'cluster',
  tag: 'Cluster',
  summary: 'The cluster',
  description: 'The cluster as this replica sees it, by default without asking the others.',
  access: 'readCluster',
  query: {
    linearizable: {
      type: 'flag',
      description: 'Asks a quorum first, so that the members reflect every finished change.',
    },
  },
  headers: [],
  responses: {
    200: jsonResponse(clusterSchema, 'The state of the cluster.'),
  },
  problems: [...COMMON_PROBLEMS, ...NO_BODY_PROBLEMS, ...NOT_DONE],
  example: {},
} as const satisfies RouteSpec;

const REPORTS = {
  id: 'clusterReports',
  tag: 'Cluster',
  summary: 'Statistics and events of every replica',
  description:
    'The keys, sizes, free disk space, sync times, traffic and latest events of each replica. ' +
    'This replica asks the others, waits up to two seconds for them, and reuses their reports for ' +
    'a second. It needs no quorum.',
  access: 'readCluster',
  query: {},
  headers: [],
  responses: {
    200: jsonResponse(reportsSchema, 'The reports, by the id of the replica.'),
  },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const LOAD = {
  ...REPORTS,
  id: 'clusterLoad',
  access: 'readAccess',
  summary: 'Who makes the load',
  description:
    'Requests, refusals, bytes and open watches by token or user, on both ports of all replicas. ' +
    `The ${NAMED_CALLERS} heaviest callers are named. The figures can be a second old. It needs ` +
    'no quorum.',
  responses: {
    200: jsonResponse(loadSchema, 'The load.'),
  },
} as const satisfies RouteSpec;

const TRANSFER = {
  id: 'transferLeadership',
  tag: 'Cluster',
  summary: 'Transfer leadership',
  description: 'Makes another voter the leader, once it has caught up.',
  access: 'writeCluster',
  query: { dryRun: DRY_RUN, note: NOTE },
  headers: ['Prefer'],
  body: { type: 'json', schema: transferLeadershipSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(
      transferResponseSchema,
      'The voter is now the leader, or the dry run succeeded.',
    ),
  },
  problems: [
    ...COMMON_PROBLEMS,
    ...UNSUPPORTED_CONDITION_PROBLEMS,
    ...JSON_PROBLEMS,
    ...NOT_DONE,
    'transfer_refused',
  ],
  example: { headers: JSON_TYPE, body: '{"to":2}' },
} as const satisfies RouteSpec;

const COMPACT = {
  id: 'compact',
  tag: 'Cluster',
  summary: 'Compact the history',
  description:
    'From now on, no replica serves a read below this revision, or a new watch that begins with ' +
    'a change below it. Changes no key, and creates a revision only with `raise`. Works even when the disks are ' +
    'nearly full.',
  access: 'writeCluster',
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  body: { type: 'json', schema: compactSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(compactDoneSchema, 'The history was compacted.'),
  },
  problems: [...WRITE_PROBLEMS, ...JSON_PROBLEMS, 'future_revision', 'compacted'],
  example: { headers: JSON_TYPE, body: '{"revision":1}' },
} as const satisfies RouteSpec;

function serveCluster(exchange: HttpExchange): void {
  const isLinearizable = parseQuery(exchange, CLUSTER.query).flag('linearizable');
  expectNoBody(exchange);
  const { context } = exchange;
  const respond = (): void => {
    const status = context.replica.status();
    exchange.respondJson(200, status.revision, jsonStatus(status, context));
  };
  if (isLinearizable) readLatest(exchange, respond);
  else respond();
}

function serveReports(exchange: HttpExchange): void {
  respondFromReports(exchange, (members) => ({ replicas: members.map(withoutLoad) }));
}

function withoutLoad(member: MemberReport): object {
  return { ...member, report: member.report && { ...member.report, load: undefined } };
}

function serveLoad(exchange: HttpExchange): void {
  respondFromReports(exchange, loadIn);
}

function respondFromReports(
  exchange: HttpExchange,
  jsonOf: (members: readonly MemberReport[]) => object,
): void {
  expectNoInput(exchange);
  const { logger, replica, reports } = exchange.context;
  reports.all().then(
    (all) => exchange.respondJson(200, replica.revision, JSON.stringify(jsonOf(all))),
    (error: unknown) => {
      logger?.error({ err: error }, 'the reports of the replicas could not be gathered');
      exchange.refuse(new Problem('internal', 'the reports could not be gathered'));
    },
  );
}

function jsonStatus(status: ReplicaStatus, context: HttpContext): string {
  const { backupAge, etcdUrl, leaderUrl, replica } = context;
  const { destinations } = backupAge;
  const { clusterId, epoch, leader, members, replicaId, role, ballot } = status;
  return JSON.stringify({
    clusterId: clusterId ?? null,
    epoch,
    level: status.level,
    quorums: replica.deciders()?.quorums ?? null,
    leader: leader ?? null,
    leaderUrl: leaderUrl ?? null,
    replica: replicaId,
    etcdUrl: etcdUrl?.(),
    role,
    ballot,
    ready: status.ready,
    ...reasonFields(status.reasonCodes),
    ...warningFields(status.warningCodes),
    chosenUpTo: status.chosenUpTo,
    appliedUpTo: status.appliedUpTo,
    revision: status.revision,
    floor: status.floor,
    transfers: status.transfers,
    members,
    backup: backupAge.status,
    backupDestinations: destinations.length === 0 ? undefined : destinations,
  });
}

function serveLeaderTransfer(exchange: HttpExchange): void {
  const { replica } = exchange.context;
  const query = parseQuery(exchange, TRANSFER.query);
  const [dryRun, note] = [query.flag('dryRun'), noteIn(query)];
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, TRANSFER.body.schema, ({ to }) => {
    const status = replica.status();
    const refusal = successorRefusal(to, status);
    if (refusal !== undefined) throw problemOf('transfer_refused', refusal);
    if (dryRun) return explainTransfer(exchange, to, status);
    exchange.willChange([`${to}`], note);
    whileAllowed(exchange, () => {
      replica.transferLeadership(to, (outcome) => respondToTransfer(exchange, outcome));
    });
  });
}

/** Answers a leadership transfer's dry run locally, with the same quorums before and after. */
function explainTransfer(exchange: HttpExchange, to: ReplicaId, status: ReplicaStatus): void {
  const { epoch, leader, revision } = status;
  const deciders = exchange.context.replica.deciders();
  if (leader === undefined || deciders === undefined) return exchange.refuse(notDone('noLeader'));
  const refusal = to === leader ? undefined : electionRefusal(deciders);
  if (refusal !== undefined) throw problemOf('transfer_refused', refusal);
  const warnings = [...successorWarnings(to, status)];
  if (to === leader) warnings.push(notice('already_leader', { replica: to }));
  else if (!deciders.reachable.includes(to)) {
    warnings.push(notice('successor_unreachable', { replica: to }));
  }
  const report = { epoch, before: deciders, after: deciders, ...warningFields(warnings) };
  exchange.respondJson(200, revision, JSON.stringify({ dryRun: true, leader, to, ...report }));
}

function respondToTransfer(exchange: HttpExchange, outcome: TransferOutcome): void {
  switch (outcome.type) {
    case 'transferred': {
      const { leader } = outcome;
      const warnings = successorWarnings(leader, exchange.context.replica.status());
      const json = JSON.stringify({ leader, ...(warnings.length > 0 && warningFields(warnings)) });
      exchange.respondJson(200, exchange.context.replica.revision, json);
      return;
    }
    case 'refused':
      exchange.refuse(problemOf('transfer_refused', outcome.reasonCode));
      return;
    case 'notApplied':
      exchange.refuse(notDone(outcome.reason));
      return;
    default:
      unreachable(outcome);
  }
}

function serveCompact(exchange: HttpExchange): void {
  const writeOptions = parseWriteOptions(parseQuery(exchange, COMPACT.query));
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, COMPACT.body.schema, ({ raise, revision: upTo }, body) => {
    if (raise === true && upTo > MAX_RAISED_REVISION) {
      const text = `\`revision\` can be raised to at most ${MAX_RAISED_REVISION}, so that a restore can continue above it`;
      return exchange.refuse(new Problem('invalid_json', text));
    }
    const operation: Compact = { type: 'compact', revision: upTo, ...(raise && { raises: true }) };
    write(exchange, operation, { ...writeOptions, body }, (answer) => {
      if (answer.type !== 'compacted') throw new Error(`unexpected answer: ${answer.type}`);
      const { revision } = answer;
      exchange.respondJson(200, revision, `{"compacted":${upTo},"revision":${revision}}`);
    });
  });
}

/** Read-only routes for `synod undo` and `synod rollback`, which write via normal transactions. */
import type { FastifyInstance } from 'fastify';
import type { LeaderClock } from '../../replica/reads/leader-clock.ts';
import type { DatedRevision } from '../../storage/state/state.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import { readLatest, readWithLeaderClock } from '../request/consistency.ts';
import { invalid, MAX_WHOLE, parseQuery } from '../request/query.ts';
import { compacted, futureRevision } from '../response/outcome.ts';
import {
  COMMON_PROBLEMS,
  jsonResponse,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  type RouteSpec,
} from '../route-spec.ts';
import { route } from '../router.ts';
import { CHANGES, serveChanges } from './changes-route.ts';
import { serveUndoPlan, UNDO_PLAN } from './plan-route.ts';
import { momentSchema } from './schemas.ts';
import type { StoreReader } from '../../storage/state/state.ts';

export async function undoRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/changes', route(CHANGES, serveChanges));
  app.get('/v1/moment', route(MOMENT, serveMoment));
  app.get('/v1/undo', { ...route(UNDO_PLAN, serveUndoPlan), exposeHeadRoute: false });
}

const NAMED_REVISIONS = 5;
const WHOLE = { type: 'whole', min: 0, max: MAX_WHOLE } as const;

const MOMENT = {
  id: 'moment',
  tag: 'Keys',
  summary: 'Convert between revisions and times',
  description:
    'The time of a revision, or the last revision at or before a time; by default, the newest ' +
    "revision. Times come from the leader's wall clock. Where that went back, a time is refused.",
  access: 'readKeys',
  query: {
    revision: { ...WHOLE, description: 'The revision.' },
    timeMs: { ...WHOLE, description: 'Or a time, in milliseconds since 1970.' },
    agoMs: { ...WHOLE, description: 'Or how many milliseconds ago.' },
  },
  headers: [],
  responses: {
    200: jsonResponse(momentSchema, 'The moment.'),
  },
  problems: [
    ...COMMON_PROBLEMS,
    ...NO_BODY_PROBLEMS,
    ...NOT_DONE,
    'ambiguous_time',
    'compacted',
    'future_revision',
  ],
  example: {},
} as const satisfies RouteSpec;

function serveMoment(exchange: HttpExchange): void {
  const { replica } = exchange.context;
  const query = parseQuery(exchange, MOMENT.query);
  const names = ['revision', 'timeMs', 'agoMs'] as const;
  const [given, timeMs, agoMs] = names.map((name) => query.whole(name));
  const [one, other] = names.filter((name) => query.has(name));
  if (other !== undefined) throw invalid(other, `cannot be combined with \`${one}\``);
  expectNoBody(exchange);
  const serve = (store: StoreReader, found?: DatedRevision): void => {
    const { oldestRevision, revision: newest, timeline } = store;
    const revision = given ?? Math.min(found?.revision ?? newest, newest);
    if (revision > newest) throw futureRevision(newest);
    if (revision < oldestRevision) throw compacted(oldestRevision);
    const time = isoTime(found?.wallMs ?? timeline.wallMsOf(revision));
    const { clusterId = '' } = replica.status();
    const clusterTimeMs = Math.floor(replica.clusterTimeMs());
    exchange.respondJson(200, newest, JSON.stringify({ revision, time, clusterId, clusterTimeMs }));
  };
  if ((timeMs ?? agoMs) === undefined) return readLatest(exchange, serve);
  readWithLeaderClock(exchange, (now, store) =>
    serve(store, revisionAt(store, timeMs ?? now.wallMs - (agoMs ?? 0), now)),
  );
}

function revisionAt(
  { oldestRevision, timeline }: StoreReader,
  wallMs: number,
  now: LeaderClock,
): DatedRevision {
  if (wallMs > now.wallMs) {
    throw new Problem(
      'future_revision',
      `that time is in the future: it is ${isoTime(now.wallMs)}`,
    );
  }
  const matches = timeline.revisionsAt(wallMs, { wallMs: now.wallMs, timeMs: now.clusterMs });
  const found = matches.find((match) => match.wallMs > 0);
  if (found !== undefined && matches.length > 1) throw ambiguous(wallMs, matches);
  if (found !== undefined) return found;
  const until = isoTime(timeline.wallMsOf(oldestRevision + 1));
  const detail = `the history has no write from before that time: its oldest revision is ${oldestRevision}${until === undefined ? '' : `, which was current until ${until}`}`;
  throw new Problem('compacted', detail, { extra: { oldestRevision } });
}

function ambiguous(wallMs: number, matches: readonly DatedRevision[]): Problem {
  const names = matches
    .slice(-NAMED_REVISIONS)
    .map(
      (match) =>
        `${match.revision} (${match.wallMs > 0 ? `written at ${isoTime(match.wallMs)}` : 'or an earlier one'})`,
    );
  if (matches.length > names.length) names.push('earlier ones');
  const detail = `the time ${isoTime(wallMs)} is ambiguous, because the leader's clock went back: it can mean revision ${names.join(' or ')}. Name a revision instead`;
  return new Problem('ambiguous_time', detail);
}

function isoTime(wallMs: number | undefined): string | undefined {
  return wallMs === undefined ? undefined : new Date(wallMs).toISOString();
}

/**
 * Serves `RangeStream`: streams a range at one revision, one page per message, with backpressure.
 * One page is in memory at a time, so the range may be of any size.
 *
 * The header, `count` and `more` come with the last keys, and no message follows them. Kubernetes
 * stops at the message that reaches its limit, and takes a further one to mean that more keys exist.
 */
import { auditedRange } from '../../monitoring/audited-names.ts';
import { RangeScan, type ScanStop } from '../../api/range-scan.ts';
import { mayReadAll } from '../../api/access/rights.ts';
import type { Key } from '../../kv/key.ts';
import { Failure, FAILURES, ofServer } from '../failures.ts';
import type { CallOf } from '../handlers.ts';
import { keyValueOf } from '../keys.ts';
import type { Outgoing } from '../protocol/messages.ts';
import type { RequestOf } from '../protocol/methods.ts';
import { queryOf, type RangeQuery } from './range-query.ts';
import { failureOf } from './reading.ts';

const NEEDS_ALL_KEYS = ofServer(
  'unimplemented',
  'RangeStream cannot sort, or filter by revision: use Range',
);

export function rangeStream(request: RequestOf<'RangeStream'>, call: CallOf<'RangeStream'>): void {
  const query = queryOf(request);
  if (query instanceof Failure) return call.fail(query);
  if (query.options.order !== undefined || query.options.filter !== undefined)
    return call.fail(NEEDS_ALL_KEYS);
  call.asksFor(() => [auditedRange(query.range)]);
  call.read(
    {
      consistency: request.serializable ? 'local' : call.port.api.defaultConsistency,
      revision: query.revision,
    },
    mayReadAll(query.range),
    (latest) => {
      if (query.revision > latest) call.fail(FAILURES.futureRevision);
      else sendPages(call, query, latest);
    },
  );
}

function sendPages(call: CallOf<'RangeStream'>, query: RangeQuery, latest: number): void {
  const { keysOnly, limit, range } = query;
  const { api, replica } = call.port;
  const revision = query.revision > 0 ? query.revision : latest;
  const scan = new RangeScan({ capacity: api.capacity, replica, isAbandoned: () => call.isOver });
  let taken = 0;
  let lastKvs: readonly Outgoing<'KeyValue'>[] = [];
  let rest: Key | undefined = range.start;
  const finish = (others: number | ScanStop): void => {
    if (typeof others !== 'number')
      return call.fail(others.type === 'compacted' ? FAILURES.compacted : failureOf(others));
    const more = limit > 0 && others > 0;
    call.send({
      range_response: { header: call.header(latest), kvs: lastKvs, more, count: taken + others },
    });
    call.end();
  };
  const countRest = (stop?: ScanStop): void => {
    if (stop !== undefined || rest === undefined) finish(stop ?? 0);
    else scan.count({ start: rest, end: range.end }, revision, finish);
  };
  if (limit === 0) return countRest();
  scan.walk(
    {
      ...range,
      revision,
      keptIn: call.share,
      detailOf: keysOnly ? () => 'facts' : undefined,
      pageLimit: () => limit - taken,
      take({ entries, next }) {
        const kvs = entries.map(({ item, key }) => keyValueOf(key, item));
        taken += kvs.length;
        rest = next;
        if (next === undefined || taken >= limit) {
          lastKvs = kvs;
          return undefined;
        }
        call.send({ range_response: { kvs } });
        call.share.release();
        return next;
      },
      afterPage: (resume) => call.whenRoom(resume),
    },
    countRest,
  );
}

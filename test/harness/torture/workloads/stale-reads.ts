/**
 * Reads that may return old values. Half of the clients write. The others read the local state
 * of a replica, with and without a limit on its age, and older revisions. A value must have existed
 * at the revision that the response names. And revisions must never go back within a session:
 * neither on one connection, nor for a client that changes replicas and sends the last revision
 * that it saw (`Min-Revision`).
 */
import { checkStaleness } from '../../checkers/staleness/staleness.ts';
import { UNDISTURBED, type Workload, type WorkloadContext } from '../workload.ts';
import { checkEnough, checkPromise } from './history-check.ts';
import { drawPlace, USUAL_PACE, type Pace } from './pace.ts';
import { PortReader } from './port-reader.ts';
import { askAll, untilAnswered } from './reads.ts';
import { madeRevision, put, remove } from './revision-writes.ts';
import { ConnectedReader, readAt, Traveller, type Reader } from './stale-readers.ts';
import { runWorkers, type Worker } from './worker.ts';

const KEYS = 6;
const DELETES = 0.2;
/** Every second reader changes replicas. */
const TRAVELS_EACH = 2;
const LEAST = { put: 50, delete: 5, read: 100 };

export function staleReadsWorkload(pace: Pace = USUAL_PACE): Workload {
  const name = `${pace.prefix}stale-reads`;
  return {
    name,
    id: 'W8',
    title: 'Old reads were true at their revision, and sessions never go back',
    run: (context) => runStaleReads(context, name, pace),
    finish: (context) => finish(context, name),
    check: (events, isLenient, { driftPerMille } = UNDISTURBED) => [
      checkPromise(`${name}: old reads were true once`, checkStaleness(events, { driftPerMille })),
      checkEnough(events, { name, least: LEAST, pace, isLenient }),
    ],
  };
}

async function runStaleReads(context: WorkloadContext, name: string, pace: Pace): Promise<void> {
  const readers = new Map<string, Reader>();
  /** The highest revision that a write was acknowledged with. */
  let written = 0;
  let values = 0;
  const work = async (worker: Worker): Promise<void> => {
    const key = `${name}/${drawPlace(context.random, KEYS, pace)}`;
    if (worker.index % 2 === 1) {
      const who = `${worker.index} ${worker.via}`;
      const reader = readers.get(who) ?? readerOf(worker, name, () => written);
      readers.set(who, reader);
      return reader.read(key);
    }
    const isRemoved = context.random.chance(DELETES);
    const outcome = await (isRemoved ? remove(worker, key) : put(worker, key, `${values++}`));
    if (outcome.type === 'ok') written = Math.max(written, madeRevision(outcome));
  };
  try {
    await runWorkers(context, { pace }, work);
  } finally {
    await Promise.all([...readers.values()].map((reader) => reader.close()));
  }
}

function readerOf(worker: Worker, name: string, written: () => number): Reader {
  const number = (worker.index - 1) / 2;
  const session = `${name}/${number}`;
  const { via } = worker;
  if (via !== undefined) return new PortReader(worker, { name: `${session}/${via}`, via, written });
  return number % TRAVELS_EACH === TRAVELS_EACH - 1
    ? new Traveller(worker, session, written)
    : new ConnectedReader(worker, session);
}

/** Reads the last value at every replica, when it has applied the last write. */
async function finish(context: WorkloadContext, name: string): Promise<void> {
  const keys = Array.from({ length: KEYS }, (_, number) => `${name}/${number}`);
  await askAll(context, keys, async (worker, key) => {
    const last = await untilAnswered((attempt) => put(worker, key, `last of ${key}, ${attempt}`));
    const minRevision = last.type === 'ok' ? madeRevision(last) : 0;
    for (const replica of context.clients()) {
      const session = `${key} at the end, of replica ${replica.replica}`;
      const read = { key, session, minRevision, query: 'consistency=local' };
      await untilAnswered(() => readAt(worker, replica, read));
    }
    return last;
  });
}

/** etcd's Maintenance service. Any valid token may ask for the status and the alarms. */
import { crc32 } from 'node:zlib';
import { anyRules } from '../../api/caller.ts';
import type { Walk } from '../../api/range-scan.ts';
import { successorRefusal } from '../../replica/membership/successor-rules.ts';
import { mayReadCluster, mayReadKey, mayWriteCluster } from '../../kv/access/rules.ts';
import { Failure, FAILURES, notDone } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import { respondByReading, type Reading, type Work } from '../kv/reading.ts';
import { bytesOf } from '../keys.ts';
import type { RequestOf, ResponseOf } from '../protocol/methods.ts';
import type { TransferOutcome } from '../../replica/outcomes.ts';
import { isLearner } from './cluster-service.ts';
import { snapshot } from './snapshot.ts';

const GET = 0;
const NO_ALARM = 0;
const NO_SPACE = 1;

/** `stateBytes` returns the size of the state files on disk. */
export function maintenanceService(stateBytes: () => Promise<number>): Handlers {
  return {
    Status: (_request, call) =>
      void stateBytes().then((bytes) => call.respond(statusOf(call, bytes))),
    Alarm: alarm,
    Defragment(_request, call) {
      if (call.allows(mayWriteCluster)) defragment(call);
    },
    HashKV({ revision }, call) {
      respondByReading(call, {
        consistency: 'local',
        right: mayReadCluster,
        work: (reading) => hash(call, reading, revision),
      });
    },
    MoveLeader: moveLeader,
    Snapshot: (_request, call) => snapshot(call),
  };
}

function statusOf(call: CallOf<'Status'>, stateBytes: number): ResponseOf<'Status'> {
  const { appliedUpTo, chosenUpTo, leader, replicaId } = call.replica.status();
  const alarms = fullMembers(call).map((id) => `memberID:${id} alarm:NOSPACE `);
  return {
    header: call.header(),
    version: call.port.version,
    dbSize: stateBytes,
    leader,
    raftIndex: chosenUpTo,
    raftTerm: call.port.term,
    raftAppliedIndex: appliedUpTo,
    errors: leader === undefined ? [FAILURES.noLeader.text, ...alarms] : alarms,
    dbSizeInUse: stateBytes,
    isLearner: isLearner(call, { id: replicaId }),
  };
}

/** Defragments only this replica, as in etcd, but keeps serving. */
function defragment(call: CallOf<'Defragment'>): void {
  const reclaimer = call.replica.store?.reclaimer;
  if (reclaimer === undefined) return call.fail(FAILURES.noLeader);
  if (!call.makeLongLived()) return;
  const stopWaiting = reclaimer.defragment((outcome) => {
    if (outcome === 'done') call.respond({ header: call.header() });
    else call.fail(outcome === 'diskFull' ? FAILURES.noSpace : FAILURES.stopped);
  });
  call.onEnd(stopWaiting);
}

/** Alarms are derived from free disk space and memory, so clients cannot raise or clear them. */
function alarm(request: RequestOf<'Alarm'>, call: CallOf<'Alarm'>): void {
  const isWanted = request.action === GET && [NO_ALARM, NO_SPACE].includes(request.alarm);
  const alarms = isWanted
    ? fullMembers(call).map((memberID) => ({ memberID, alarm: NO_SPACE }))
    : [];
  const right = request.action === GET ? anyRules : mayWriteCluster;
  const respond = (): void => call.respond({ header: call.header(), alarms });
  // `etcdctl endpoint health` first reads the key `health`, and treats even "permission denied" as
  // proof of a quorum. For callers who cannot read that key, check the quorum here.
  if (call.caller.has((rules) => mayReadKey(rules, 'health'))) call.withRight(right, respond);
  else call.read({ consistency: 'linearizable' }, right, respond);
}

function fullMembers({ replica }: Pick<CallOf<'Alarm'>, 'replica'>): readonly number[] {
  return replica
    .status()
    .members.filter(({ disk, memory }) => disk === 'full' || memory === 'full')
    .map(({ id }) => id);
}

/** Hashes keys and their revisions, but not history, whose retention differs between replicas. */
function* hash(
  call: CallOf<'HashKV'>,
  reading: Reading,
  wanted: number,
): Work<ResponseOf<'HashKV'>> {
  const revision = yield* reading.revisionFor(wanted);
  let sum = 0;
  const take: Walk['take'] = ({ entries, next }) => {
    const lines = entries.map(
      ({ item, key }) => `${key.length} ${key} ${item.createRevision} ${item.revision}\n`,
    );
    if (lines.length > 0) sum = crc32(bytesOf(lines.join('')), sum);
    return next;
  };
  yield* reading.walk({ start: '', end: undefined, revision, take });
  const compacted = call.replica.store?.compactedRevision || -1;
  return {
    header: call.header(reading.revision),
    hash: sum,
    compact_revision: compacted,
    hash_revision: revision,
  };
}

/**
 * Transfers leadership. A linearizable read comes first, to check the caller's current permissions:
 * a transfer bypasses the log, so the state machine never rechecks them.
 */
function moveLeader({ targetID }: RequestOf<'MoveLeader'>, call: CallOf<'MoveLeader'>): void {
  call.read({ consistency: 'linearizable' }, mayWriteCluster, () => {
    if (call.replica.deciders()?.voters.includes(targetID) !== true)
      return call.fail(FAILURES.badTransferee);
    const refusal = successorRefusal(targetID, call.replica.status());
    if (refusal !== undefined) return call.fail(badTransferee(refusal.text));
    call.replica.transferLeadership(targetID, (outcome) => {
      const failure = failureOf(outcome);
      call.record([`${targetID}`], failure ?? {});
      if (failure === undefined) call.respond({ header: call.header() });
      else call.fail(failure);
    });
  });
}

function failureOf(outcome: TransferOutcome): Failure | undefined {
  if (outcome.type === 'transferred') return undefined;
  if (outcome.type === 'notApplied') return notDone(outcome.reason);
  return badTransferee(outcome.reason);
}

function badTransferee(reason: string): Failure {
  const { code, text } = FAILURES.badTransferee;
  return new Failure(code, `${text}: ${reason}`);
}

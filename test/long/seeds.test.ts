/** More simulated worlds than `npm test` has time for, and seeds that once failed. */
import { describe, expect, test } from 'vitest';
import { lacksOf, MIN_EVENTS, runWorld } from '../harness/simulator/tests/worlds.ts';

/** `test/harness/simulator/tests/seeds.test.ts` runs the seeds before this one. */
const FIRST = 41;
const SEEDS = 300;

/**
 * Seeds that once failed, with the reason. A seed draws something else whenever the simulator
 * changes, so they no longer reproduce these failures. Unit tests do.
 */
const REGRESSIONS: readonly (readonly [number, string])[] = [
  [26, 'reads are answered even if a link is slower than the retry interval'],
  [166, 'a log that has nothing to trim is not read again and again during an election'],
  [434, 'two candidates that keep preempting each other on slow disks wait longer each time'],
  [550, 'a state can be fetched from peers that all have new incarnations'],
  [1226, 'a promise that reached the disk in a torn write survives the crash'],
  [1435, 'a proposal that reached the disk in a torn write survives the crash'],
  [1800, 'a watch ahead of a state without its history does not count as a problem'],
  [1868, 'a replica that catches up asks every peer'],
  [11080, 'a replica that catches up keeps using the peer that answers'],
  [30090, 'a leader that acknowledges a higher ballot steps down'],
  [31971, 'a leader that acknowledges a higher ballot steps down'],
  [2000702, 'a handover without a result ends'],
  [6005580, 'a disk that hangs during a range read is detected'],
  [3000410, 'the simulator repairs replicas that still owe answers'],
  [4005341, 'the simulator waits for late messages'],
  [5005169, 'the simulator does not rely on a disk at risk'],
  [8925006, 'the simulator allows for a snapshot that is damaged before it is opened'],
  [5005630, 'the simulator waits for an epoch that a rejoining replica begins late'],
  [5013333, 'a repaired disk has no slow operations left'],
  [5013919, 'a process that was asked to end has ended when the world is repaired'],
  [5015932, 'a replica that resumes may finish its campaign'],
  [1925007919, 'the observer may be the first to read a damaged long value'],
  [1925011229, 'a damaged item that looks like a head is reported as damage'],
  [1925011475, 'a cluster is not quiet when a replica finds damage in its state'],
  [1925010775, 'the commands of a leader may fill a queue of two'],
  [1926005478, 'a repeated accept of an old slot does not keep later slots from a peer'],
  [1926022419, 'damage that a local read finds is repaired'],
  [1900000380, 'the log may be trimmed while a flush reads on after its write'],
  [7400207, 'the state is written soon after the last write, for a replica that joins'],
  [7501540, 'a snapshot whose marks of history were damaged on the disk is not installed'],
  [7703462, 'a flush that meets damage while the state is moved aside does not end the process'],
  [7802250, 'a snapshot whose record of the compaction was damaged on the disk is fetched again'],
  [7902210, 'a segment that is lost between its write and its sync is damage, which is repaired'],
  [8105733, 'damage that is found just before the last checks is repaired first'],
  [8107392, 'a replica that finds a damaged segment refuses the reads that wait'],
  [8122726, 'a replica does not campaign while its own promise waits for a slow disk'],
  [8122835, 'five replicas with slow disks and a fixed timeout elect a leader'],
  [8203925, 'the time of a leader whose NOOP was never chosen does not count'],
  [8409167, 'a record of the old state at the same place in a snapshot is damage'],
  [8417952, 'the one segment of a snapshot stays while the history needs it'],
  [8422273, 'a sender whose read waits for a hung disk refuses, so that another peer is asked'],
  [8605470, 'a leader begins no lifetime before its NOOP is chosen, so the time cannot jump'],
  [8635086, 'a replica in a chain may stay one slot behind while a full disk ages the history'],
  [8637660, 'disks become slow only after a burst of reads of the state has ended'],
  [8639889, 'repeated fetches share one read of the log, so that promises get through'],
  [8915831, 'hidden damage is repaired before the disks become slow'],
  [9107654, 'a late status of a newer version does not count when the level is raised'],
  [8000059, 'a replica that is shutting down fetches no snapshot'],
  [660, 'the next trim floor is searched after the last one was reached'],
  [8000603, 'a campaign that begins and ends in the same step is noticed'],
  [10003497, 'whether a peer is reachable depends on how often replicas send messages'],
  [20005229, 'a leader with a full disk hands over to a replica that can lead'],
  [1474, 'what a replica says about its log only applies to its incarnation'],
  [180000660, 'a suspect replica that knows an old membership finds a replica that readmits it'],
  [1100, "a key's previous value may expire, even while a message about it is on its way"],
  [290008656, 'a late election in an ended ballot does not violate a lease'],
  [290020704, 'a late election in an ended epoch does not violate a lease'],
  [310015737, 'the replicas that chose an epoch are needed until all replicas know it'],
  [310016630, 'a duplicate message from a leader is not a sign of life'],
  [
    320014125,
    'a replica that stays paused does not resume while the others are expected to make progress',
  ],
  [500000628, 'a replica that continues as the only member asks the earlier members'],
  [740001490, 'a state is requested again if its link has closed'],
  [760003666, 'an added replica knows no other member at first'],
  [84, 'the unreadable rest of a transfer is deleted'],
  [
    24,
    'three replicas with different damage recover, one of them from a replica that lost its log',
  ],
  [330002120, 'the data that a replica reads at its start is limited in bytes'],
  [310022240, 'a disk is rolled back to its current incarnation, not to one before a readmission'],
  [220012820, 'two suspect replicas are readmitted one after the other, which takes time'],
  [
    210004010,
    'a replica that only votes in the latest epoch does not count before that epoch begins',
  ],
  [190023369, 'a bit may flip in the staged data while it replaces the state'],
  [10128, 'a damaged record is not sent in a snapshot, and its sender replaces its own state'],
  [2951, 'a log with a gap is not read if only a lost state had covered the gap'],
  [150002077, 'a candidate whose disk hangs deposes no leader'],
  [130004736, 'a leader whose proposals are not chosen checks its disk'],
  [120007699, 'a leader with a full disk tries again to hand over'],
  [100005280, 'a meta record that turns out to be damaged on a later read is replaced'],
  [100005540, 'writes that are on their way to the log when a state is discarded are not an error'],
  [90015505, 'a request for another leader does not arrive late, while progress is expected'],
  [90005514, 'the simulator waits for the last membership change'],
  [80030780, 'a leader does not wait for a snapshot from a peer that could not send one'],
  [80006332, 'only the first of two answers of a replica to a prepare counts'],
  [70002720, 'a disk that hangs while a snapshot is read is detected'],
  [30039931, 'a leader with a full disk continues if no replica takes over'],
  [10003699, 'a replica with one permanent fault works normally otherwise'],
  [10019253, 'a paused process does not hand over'],
  [20004189, 'messages from a replica whose disk stays nearly full are not lost'],
  [30017753, 'messages from a replica that stays cut off in one direction are not late'],
  [7236, 'a damaged old chain record does not cost a working replica its vote'],
  [970000079, 'a write at the end of an epoch may take longer than usual'],
  [980006817, 'a write that a full disk refuses does not count as lost'],
  [980007782, 'idle followers that were asleep do not consider their leader silent'],
  [980008107, 'idle followers that were asleep do not consider their leader silent'],
  [990000611, 'idle followers that were asleep do not consider their leader silent'],
  [980008647, 'a founding member asks again for a version if its question was lost'],
  [980008932, 'a write may take longer than usual while a replica needs a snapshot'],
  [995005455, 'logs are kept for a replica whose state takes long to read'],
  [990000830, 'logs are kept for a replica whose state takes long to read'],
  [1000001419, 'a replica that finds damage in its state refuses reads'],
  [1100004836, 'a cluster with two leaders is not quiet'],
  [1200024274, 'a cluster is not quiet before all replicas know the leader'],
  [1100009083, 'a snapshot that a hung disk delays is refused after five seconds'],
  [1200029440, 'replicas with little memory catch up slowly'],
  [1200012602, 'writes come no faster than acceptors with little memory take them'],
  [1200008024, 'a replica does not wait for slots from a peer that is cut off'],
  [1300004380, 'no replica of an old version joins after the level was raised'],
  [1300015260, 'a removed replica of an old version gets nothing that it cannot read'],
  [1400016781, 'clients of a healed cluster write to its members, also when these change'],
  [1500006793, 'a replica that is asked again to take over continues with its campaign'],
  [1900017522, 'a replica that hears its leader does not wait long for slots from another peer'],
  [1900022882, 'a snapshot is kept while its receiver writes a chunk to a slow disk'],
  [2000028033, 'a write is not forwarded in a ballot that the replica knows to be over'],
  [9517615, 'a read under a lease may wait for the disk until the lease is over'],
  [2202, 'a replica that crashes during an install starts without a peer'],
];

describe('simulated worlds', () => {
  test(`${SEEDS} seeds from ${FIRST} on hold every invariant and make progress`, () => {
    const worlds = Array.from({ length: SEEDS }, (_, at) => runWorld(FIRST + at));
    expect(lacksOf(worlds)).toEqual([]);
  });

  test.each(REGRESSIONS)('seed %i: %s', (seed) => {
    expect(runWorld(seed, 'old').events).toBeGreaterThanOrEqual(MIN_EVENTS);
  });

  test('seed 18015769: a replica that has stopped for a lost segment is not ready', () => {
    expect(runWorld(18015769).events).toBeGreaterThanOrEqual(MIN_EVENTS);
  });
});

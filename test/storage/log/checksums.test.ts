/** The two checksums of the log: SHA-256 below level 4, and XXH64 from then on. */
import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import xxhash from 'xxhash-wasm';
import { XXH64_CHECKSUMS } from '../../../src/levels/gates.ts';
import type { Level } from '../../../src/paxos/cluster-level.ts';
import { DamagedRecordError } from '../../../src/storage/database/storage-error.ts';
import { type LogEvidence, readLogEvidence } from '../../../src/storage/log/log-evidence.ts';
import { encodeAccepted, LogSeal, slotKey } from '../../../src/storage/log/log-records.ts';
import { append, openLog } from '../calls.ts';
import { MemoryDisk } from '../disks.ts';
import { accepted, ballot, batchOf, IDENTITY } from '../records.ts';

const KEY = slotKey(1, 7);

function recordAt(level: Level): Buffer {
  const seal = new LogSeal(IDENTITY);
  seal.useLevel(level);
  return encodeAccepted(seal, KEY, ballot, batchOf('a command'));
}

function coveredBy(record: Buffer): Buffer {
  const { clusterId, incarnation, replicaId } = IDENTITY;
  const identity = clusterId + replicaId.toString(16).padStart(8, '0') + incarnation;
  return Buffer.concat([Buffer.from(identity, 'hex'), KEY, record.subarray(16)]);
}

it('is SHA-256 below level 4, as the releases expect', () => {
  const record = recordAt(XXH64_CHECKSUMS - 1);
  expect(record.toString('hex', 0, 16)).toBe(hash('sha256', coveredBy(record)).slice(0, 32));
});

it('is XXH64 from level 4 on', async () => {
  const record = recordAt(XXH64_CHECKSUMS);
  expect(record.readBigUInt64LE()).toBe((await xxhash()).h64Raw(coveredBy(record)));
  expect(record.toString('latin1', 8, 16)).toBe('by xxh64');
});

describe.each([XXH64_CHECKSUMS - 1, XXH64_CHECKSUMS])('at level %i', (level) => {
  it('detects any flipped bit, a wrong key and a wrong owner', () => {
    const [seal, record] = [new LogSeal(IDENTITY), recordAt(level)];
    expect(seal.check(KEY, record, 'it')).toEqual(record);
    for (let bit = 0; bit < 8 * record.length; bit += 1) {
      const damaged = record.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
      expect(() => seal.check(KEY, damaged, 'it')).toThrow(DamagedRecordError);
    }
    expect(() => seal.check(slotKey(1, 8), record, 'it')).toThrow(DamagedRecordError);
    const other = new LogSeal({ ...IDENTITY, replicaId: IDENTITY.replicaId + 1 });
    expect(() => other.check(KEY, record, 'it')).toThrow(DamagedRecordError);
  });
});

it('may change within a log, for a start and for a recovery', async () => {
  const database = await new MemoryDisk().open();
  // A replica whose state is behind its log starts at the lower level again.
  for (const [at, level] of [3, 4, 3, 4].entries()) {
    const { log } = await openLog(database, IDENTITY);
    log.useLevel(level);
    await append(log, { records: [accepted(at + 1)], chosenUpTo: at });
  }
  const { recovered } = await openLog(database, IDENTITY);
  expect(recovered.proposals.map(({ slot }) => slot)).toEqual([1, 2, 3, 4]);
  const evidence = await new Promise<LogEvidence | undefined>((resolve) => {
    readLogEvidence(database, IDENTITY, { above: 0, maxVotes: 9 }, (_, found) => resolve(found));
  });
  expect(evidence).toMatchObject({ problem: undefined, chosenUpTo: 3, votes: { length: 4 } });
});

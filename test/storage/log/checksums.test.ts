/** The two checksums of the log: XXH64, and SHA-256 in old records. */
import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import xxhash from 'xxhash-wasm';
import { DamagedRecordError } from '../../../src/storage/database/storage-error.ts';
import { type LogEvidence, readLogEvidence } from '../../../src/storage/log/log-evidence.ts';
import { encodeAccepted, LogSeal, slotKey } from '../../../src/storage/log/log-records.ts';
import { append, openLog, write } from '../calls.ts';
import { MemoryDisk } from '../disks.ts';
import { accepted, ballot, batchOf, IDENTITY } from '../records.ts';

const KEY = slotKey(1, 7);

function coveredBy(key: Uint8Array, record: Uint8Array): Buffer {
  const { clusterId, incarnation, replicaId } = IDENTITY;
  const identity = clusterId + replicaId.toString(16).padStart(8, '0') + incarnation;
  return Buffer.concat([Buffer.from(identity, 'hex'), key, record.subarray(16)]);
}

function withSha256(key: Uint8Array, record: Uint8Array): Buffer {
  const checksum = hash('sha256', coveredBy(key, record), 'buffer').subarray(0, 16);
  return Buffer.concat([checksum, record.subarray(16)]);
}

const NEW = encodeAccepted(new LogSeal(IDENTITY), KEY, ballot, batchOf('a command'));

it('is XXH64 in new records', async () => {
  expect(NEW.readBigUInt64LE()).toBe((await xxhash()).h64Raw(coveredBy(KEY, NEW)));
  expect(NEW.toString('latin1', 8, 16)).toBe('by xxh64');
});

describe.each([
  ['XXH64', NEW],
  ['SHA-256', withSha256(KEY, NEW)],
])('%s', (_, record) => {
  it('detects any flipped bit, a wrong key and a wrong owner', () => {
    const seal = new LogSeal(IDENTITY);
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
  const { log } = await openLog(database, IDENTITY);
  for (const slot of [1, 2, 3, 4])
    await append(log, { records: [accepted(slot)], chosenUpTo: slot - 1 });
  const old = [slotKey(1, 1), slotKey(1, 3)].map((key) => ({
    key,
    value: withSha256(key, database.get(key) ?? Buffer.of()),
  }));
  await write(database, old);
  const { recovered } = await openLog(database, IDENTITY);
  expect(recovered.proposals.map(({ slot }) => slot)).toEqual([1, 2, 3, 4]);
  const evidence = await new Promise<LogEvidence | undefined>((resolve) => {
    readLogEvidence(database, IDENTITY, { above: 0, maxVotes: 9 }, (_, found) => resolve(found));
  });
  expect(evidence).toMatchObject({ problem: undefined, chosenUpTo: 3, votes: { length: 4 } });
});

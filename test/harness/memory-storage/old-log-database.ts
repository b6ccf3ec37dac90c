/** The database of an acceptor's log, as the releases before 0.4.0 wrote it. */
import { hash } from 'node:crypto';
import type {
  DatabaseWrite,
  WriteDone,
  WriteOptions,
} from '../../../src/storage/database/database.ts';
import { CHECKSUM_BYTES, type LogIdentity } from '../../../src/storage/log/log-records.ts';
import { MemoryDatabase } from './memory-database.ts';

/** Replaces the checksum of each record by a SHA-256, in place, so that the chain has it too. */
export class OldLogDatabase extends MemoryDatabase {
  readonly #owner: Buffer;
  readonly #hasSha256: () => boolean;

  constructor(
    schedule: (complete: () => void) => void,
    { clusterId, incarnation, replicaId }: LogIdentity,
    hasSha256: () => boolean,
  ) {
    super({ schedule });
    const replica = replicaId.toString(16).padStart(8, '0');
    this.#owner = Buffer.from(clusterId + replica + incarnation, 'hex');
    this.#hasSha256 = hasSha256;
  }

  override write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void {
    const all = [...writes];
    for (const { key, value } of this.#hasSha256() ? all : []) {
      if (value === undefined) continue;
      const sealed = Buffer.concat([this.#owner, key, value.subarray(CHECKSUM_BYTES)]);
      value.set(hash('sha256', sealed, 'buffer').subarray(0, CHECKSUM_BYTES));
    }
    super.write(all, options, done);
  }
}

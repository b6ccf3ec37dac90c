/**
 * Reads a surviving replica's log. It is intact if its checksum chain is unbroken back to where it
 * was trimmed. Its tail may still be lost, which peers' logs or the witness file (a separate record
 * of the last durable write) can reveal.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Slot } from '../paxos/command.ts';
import type { AcceptorLog, RecoveredLog } from '../storage/log/acceptor-log.ts';
import type { LevelDatabase } from '../storage/database/level-database.ts';
import type { LogIdentity } from '../storage/log/log-records.ts';
import { type LogEvidence, readLogEvidence } from '../storage/log/log-evidence.ts';
import { openAcceptorLog } from '../storage/log/log-recovery.ts';
import { NO_WITNESS, type Witness } from '../storage/log/witness.ts';
import { openWitnessFile } from '../storage/log/witness-file.ts';
import { copyReadableBlocks } from './database-copy.ts';

export interface SurvivingLog {
  readonly database: LevelDatabase;
  readonly identity: LogIdentity;
  /** The opened log, or `undefined` if it is damaged or incomplete. */
  readonly whole: { readonly log: AcceptorLog; readonly recovered: RecoveredLog } | undefined;
}

/** Makes `openAcceptorLog` return no proposals. Votes are read separately. */
const NO_PROPOSALS: Slot = Number.MAX_SAFE_INTEGER;
const WHOLE_CHAIN_BYTES = Number.MAX_SAFE_INTEGER;

export function openSurvivingLog(
  database: LevelDatabase,
  identity: LogIdentity,
  witness: Witness,
  problems: string[],
): Promise<SurvivingLog> {
  const options = { witness, chainBytes: WHOLE_CHAIN_BYTES };
  return new Promise((resolve) => {
    openAcceptorLog(
      database,
      identity,
      NO_PROPOSALS,
      (error, log, recovered) => {
        const damaged = recovered?.damagedUpTo ?? 0;
        if (error !== undefined) problems.push(`its log is damaged: ${error.message}`);
        if (damaged > 0) problems.push(`its log is damaged at slot ${damaged}`);
        const isWhole = log !== undefined && recovered?.damagedUpTo === 0;
        resolve({ database, identity, whole: isWhole ? { log, recovered } : undefined });
      },
      options,
    );
  });
}

/** Reads a copy of the witness file, which records the number of the log's last durable write. */
export async function readWitness(
  root: string,
  scratch: string,
  incarnation: string,
): Promise<Witness> {
  const copy = join(scratch, 'witness');
  if (!existsSync(join(root, 'witness'))) return NO_WITNESS;
  await copyReadableBlocks(join(root, 'witness'), copy);
  const file = openWitnessFile(copy, { incarnation, onFailed: () => undefined });
  await file.close();
  return { ...NO_WITNESS, found: file.found, foundChosen: file.foundChosen };
}

/** Reads a surviving replica's votes. If its log is intact, skips leftovers of trimmed slots. */
export async function readSurvivingVotes(
  { database, identity, whole }: SurvivingLog,
  query: { readonly above: Slot; readonly maxVotes: number },
): Promise<LogEvidence> {
  const above = Math.max(query.above, whole?.recovered.floor ?? 0);
  return new Promise((resolve, reject) => {
    readLogEvidence(database, identity, { ...query, above }, (error, evidence) => {
      if (evidence === undefined) reject(error ?? new Error('no evidence'));
      else resolve(evidence);
    });
  });
}

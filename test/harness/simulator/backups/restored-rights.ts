/** Takes later revocations into a restored state with the product's code, and checks B7. */
import type { WithDatabase } from '../../../../src/backup/archive-replay.ts';
import type { Reporter } from '../../../../src/backup/reporter.ts';
import { historiesIn, surroundingsOf } from '../../../../src/backup/surroundings.ts';
import { readAccess } from '../../../../src/kv/access/access-records.ts';
import { hasExpired } from '../../../../src/kv/access/token-secrets.ts';
import { withBackup } from '../../../../src/recovery/backup-streams.ts';
import { withdrawSince } from '../../../../src/recovery/restore-backup.ts';
import type { StateClock } from '../../../../src/recovery/token-ageing.ts';
import { fillState } from '../../../../src/storage/directory/new-state.ts';
import { MemoryDatabase } from '../../memory-storage/memory-database.ts';
import { check } from '../ghost/invariant.ts';
import type { ArchiveLedger } from './archive-ledger.ts';
import { type BackedUpCluster, EPOCH_MS, SHORT_TTL_MS } from './backed-up-cluster.ts';
import { type Destination, streamOf } from './destination.ts';
import type { History } from './history.ts';

interface World {
  readonly cluster: BackedUpCluster;
  readonly destination: Destination;
  readonly ledger: ArchiveLedger;
  readonly reporter: Reporter;
}

interface Moment {
  readonly backup: Buffer;
  readonly clock: StateClock;
  readonly items: ReadonlyMap<string, string>;
}

export const withDatabase: WithDatabase = (use) => use(new MemoryDatabase());

/** `history` is that of the archive's newest intact file. */
export async function checkRights(
  { cluster, destination, ledger, reporter }: World,
  history: History,
  { backup, clock, items }: Moment,
): Promise<void> {
  const { engine, later } = await withBackup(streamOf(backup), async ({ content, head }) => {
    const histories = await historiesIn(destination.open(), {
      identity: undefined,
      reporter,
      withDatabase,
    });
    const owner = { clusterId: head.clusterId, replicaId: 1, incarnation: '' };
    return {
      later: await (await surroundingsOf(head, histories)).readLaterRights(),
      engine: await fillState(new MemoryDatabase(), owner, content),
    };
  });
  withdrawSince(engine, { clock, later }, EPOCH_MS + 24 * SHORT_TTL_MS);
  const { tokens } = readAccess(engine);
  const lastSlot = Math.max(...ledger.intact().map(({ slot }) => slot));
  const isWhole = [...ledger.files.values()].every(({ harmedMs }) => harmedMs === Infinity);
  const isDoubted = later.some(({ doubt }) => doubt !== undefined);
  if (isDoubted) reporter.note('later rights are in doubt');
  for (const [name, value] of items) {
    if (!value.startsWith('+')) continue;
    const token = tokens.get(name);
    if (history.puts.some((put) => put.value === `-${name}` && put.slot <= lastSlot)) {
      reporter.note(`${name} was removed later`);
      check(
        token === undefined,
        'B7: a restore revives no token that the archive has removed',
        name,
      );
    } else if (
      !cluster.calls.has(`-${name}`) &&
      !(isDoubted && (!isWhole || hasGap(ledger, lastSlot)))
    ) {
      check(token !== undefined, 'B7: a restore keeps the other tokens', name);
    }
    if (token === undefined || !cluster.areLeadersRight) continue;
    const isShort = name.startsWith('short');
    check(hasExpired(token, engine.timeMs) === isShort, 'B7: restored tokens have aged', name);
  }
}

function hasGap(ledger: ArchiveLedger, lastSlot: number): boolean {
  return !ledger.restorable().has(lastSlot);
}

/**
 * Finds gaps in LevelDB's journals (write-ahead logs). LevelDB silently skips damaged records and
 * continues with later ones, so a batch can be missing in the middle. Damage at the very end is not
 * a gap: after a power failure, such a torn record counts as never written.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { maskedCrc32c } from './crc32c.ts';
import {
  BLOCK_BYTES,
  FIRST,
  FULL,
  HEADER_BYTES,
  LAST,
  LENGTH_AT,
  TYPE_AT,
} from './journal-format.ts';
import { readManifest } from './manifest.ts';

const JOURNAL = /^(\d+)\.log$/;

/** Describes the first gap in LevelDB's journals, if there is one. Rejects if the disk fails. */
export async function findJournalGap(path: string): Promise<string | undefined> {
  const manifest = await readManifest(path);
  if (manifest === undefined) return undefined;
  const numbered = (await readdir(path)).map((name) => {
    return { name, number: Number(JOURNAL.exec(name)?.[1] ?? -1) };
  });
  const live = numbered.filter(({ number }) => number >= manifest.journalsFrom && number >= 0);
  /**
   * Damage at the end of a journal is harmless only if no later journal has a record, since LevelDB
   * would continue with that one.
   */
  let damaged: string | undefined;
  for (const { name } of live.toSorted((a, b) => a.number - b.number)) {
    const { hasRecords, hole, isHole } = scanJournal(await readFile(join(path, name)));
    if (damaged !== undefined && hasRecords)
      return `${damaged} is damaged, and later records follow`;
    if (hole !== undefined) damaged = `${name}: the record at byte ${hole}`;
    if (isHole) return `${damaged} is damaged, and later records follow`;
  }
  return undefined;
}

interface JournalScan {
  readonly hasRecords: boolean;
  /** Offset of the journal's first damaged record, if any. */
  readonly hole: number | undefined;
  /** Whether another record starts after the damage. */
  readonly isHole: boolean;
}

/**
 * Scans a journal for damage. After a damaged record fragment, LevelDB drops the rest of the block,
 * including any record that continues in the next block.
 */
function scanJournal(file: Buffer): JournalScan {
  let hole: number | undefined;
  let hasRecords = false;
  let at = 0;
  while (at + HEADER_BYTES <= file.length) {
    const blockEnd = at + BLOCK_BYTES - (at % BLOCK_BYTES);
    const end = at + HEADER_BYTES + file.readUInt16LE(at + LENGTH_AT);
    const type = file.readUInt8(at + TYPE_AT);
    if (blockEnd - at < HEADER_BYTES) {
      at = blockEnd;
    } else if (!isWhole(file, at, { end, blockEnd })) {
      hole ??= at;
      at = blockEnd;
    } else {
      const begins = type === FULL || type === FIRST;
      if (begins && hole !== undefined) return { hasRecords, hole, isHole: true };
      hasRecords ||= begins;
      at = end;
    }
  }
  return { hasRecords, hole, isHole: false };
}

function isWhole(
  file: Buffer,
  at: number,
  { blockEnd, end }: { readonly blockEnd: number; readonly end: number },
): boolean {
  const type = file.readUInt8(at + TYPE_AT);
  if (type < FULL || type > LAST || end > Math.min(blockEnd, file.length)) return false;
  return maskedCrc32c(file, at + TYPE_AT, end) === file.readUInt32LE(at);
}

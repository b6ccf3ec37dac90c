/** Finds the files in the data directory of a replica that can be damaged. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const FILE_KINDS = [
  'journal',
  'table',
  'manifest',
  'current',
  'segment',
  'checkpoint',
  'witness',
] as const;

/**
 * The kinds of data file. `journal` (`*.log`) and `table` (`*.ldb`) belong to LevelDB; segments and
 * checkpoints belong to the state engine.
 */
export type FileKind = (typeof FILE_KINDS)[number];

/** A replica's databases: the acceptor log, and the key-value state (complete or downloading). */
export type DatabaseName = 'log' | 'state';

export interface VictimFile {
  /** The file's path, relative to the data directory. */
  readonly path: string;
  readonly kind: FileKind;
  readonly bytes: number;
}

const KINDS: Readonly<Record<FileKind, RegExp>> = {
  journal: /^(?:log|state(?:-\d+)?)\/\d+\.log$/,
  table: /^(?:log|state(?:-\d+)?)\/\d+\.(?:ldb|sst)$/,
  manifest: /^(?:log|state(?:-\d+)?)\/MANIFEST-\d+$/,
  current: /^(?:log|state(?:-\d+)?)\/CURRENT$/,
  segment: /^state(?:-\d+)?\/segments\/\w+\.segment$/,
  checkpoint: /^state(?:-\d+)?\/segments\/\w+\.checkpoint$/,
  witness: /^witness$/,
};

/** Lists the non-empty data files that can be damaged, sorted by path. */
export function victimFiles(dataDir: string): readonly VictimFile[] {
  const paths = readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).toSorted();
  return paths.flatMap((path) => {
    const kind = FILE_KINDS.find((one) => KINDS[one].test(path));
    const bytes = statSync(join(dataDir, path), { throwIfNoEntry: false })?.size ?? 0;
    return kind === undefined || bytes === 0 ? [] : [{ path, kind, bytes }];
  });
}

/** Returns a file's database. The witness file (last durable log batch) counts as the log's. */
export function databaseOf({ path }: VictimFile): DatabaseName {
  return path.startsWith('state') ? 'state' : 'log';
}

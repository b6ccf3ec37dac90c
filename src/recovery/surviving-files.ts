/**
 * Reads the small files of a data directory as far as possible. Damage is reported instead of
 * thrown.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Notice } from '../notices/notice.ts';
import type { Membership } from '../paxos/membership.ts';
import {
  type DirectoryIdentity,
  type Decommission,
  parseGenesis,
  parseIdentity,
  parseStateNumber,
  parseSuspicion,
} from '../storage/directory/directory-files.ts';
import { readFileIfThere } from '../storage/directory/optional-file.ts';
import { readDecommission } from '../storage/directory/decommission.ts';
import { isDamagedState } from '../storage/state/damaged-state.ts';
import { stateNameOf, stateNumberOf } from '../storage/state/state-directories.ts';
import { OtherFormatError, StorageError } from '../storage/database/storage-error.ts';

export interface SurvivingFiles {
  readonly identity: DirectoryIdentity | undefined;
  readonly genesis: Membership | undefined;
  readonly suspicion: Notice | undefined;
  readonly decommission: Decommission | 'damaged' | undefined;
  /**
   * Directories that may hold the state. Usually one; several if the file that names it is damaged
   * or missing.
   */
  readonly states: readonly string[];
  /** Damaged states that were moved aside and not yet replaced by an intact one. */
  readonly setAside: readonly string[];
  /** Whether this replica ever installed a snapshot from a peer. */
  readonly wasInstalled: boolean;
  readonly problems: readonly string[];
}

/** Throws a `StorageError` if another version wrote the files, or if they cannot be accessed. */
export function readSurvivingFiles(root: string): SurvivingFiles {
  const problems: string[] = [];
  const damaged = new Set<string>();
  const read = <T>(name: string, parse: (path: string, text: string) => T): T | undefined => {
    const path = join(root, name);
    const text = readFileIfThere(path);
    if (text === undefined) return undefined;
    try {
      return parse(path, text);
    } catch (error) {
      if (!(error instanceof StorageError) || error instanceof OtherFormatError) throw error;
      damaged.add(name);
      problems.push(`${name} is damaged`);
      return undefined;
    }
  };
  const identity = read('identity.json', parseIdentity);
  if (identity === undefined && !damaged.has('identity.json'))
    problems.push('identity.json is missing');
  const genesis = read('genesis.json', parseGenesis);
  const suspicion = read('suspect.json', parseSuspicion);
  const number = read('state.json', parseStateNumber);
  const names = readdirSync(root);
  const found = names.filter((name) => stateNumberOf(name) !== undefined);
  const isDamaged = damaged.has('state.json');
  const isLost = number === undefined && found.length > 0 && !found.includes(stateNameOf(0));
  if (isLost && !isDamaged) problems.push('state.json is missing');
  const states = isDamaged || isLost ? found : [stateNameOf(number ?? 0)];
  const setAside = names.filter(isDamagedState);
  const wasInstalled = isDamaged || isLost || number !== undefined;
  const decommission = readDecommission(root);
  return { identity, genesis, suspicion, decommission, states, setAside, wasInstalled, problems };
}

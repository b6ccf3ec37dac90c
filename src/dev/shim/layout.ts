/**
 * The layout of the shim's control file. A process running under the shim memory-maps this file,
 * and fault injection scripts write to it at run time. The shim's C code is compiled with the same
 * constants. All integers are little-endian.
 *
 *   CLOCK_AT   the index of the current clock setting (8 bytes), then a ring buffer of settings.
 *              Each has three fields for the wall clock and three for the monotonic clock: offset
 *              in ns, start time in ns, and drift rate in parts per billion
 *   RULES_AT   fault rules for file operations
 *   KEPT_AT    state of the journal of directory operations (names.c), 8 bytes per field: the next
 *              id for a hard link that preserves a removed file; the oldest such id still in use;
 *              the number of operations; how many are durable; whether a journal entry is missing
 *   FILES_AT   the state that the shim tracks for each file
 */
export const CLOCK_AT = 0;
export const CLOCK_SETTINGS = 32;
export const CLOCK_SETTING_BYTES = 64;

export const RULES_AT = 4096;
export const RULES = 16;
export const RULE_BYTES = 256;
export const RULE_PATH_AT = 64;
export const RULE_PATH_BYTES = 128;

export const KEPT_AT = 12_288;

export const FILES_AT = 16_384;
export const FILES = 4096;
export const FILE_BYTES = 256;
export const FILE_PATH_AT = 64;
const FILE_PATH_BYTES = 160;

export const CONTROL_BYTES = FILES_AT + FILES * FILE_BYTES;

/**
 * The shim saves a page's old content before an unsynced overwrite, so a simulated power cut can
 * restore it. Only the first `SAVED_PAGES` pages of a file are saved.
 */
export const PAGE_BYTES = 4096;
export const SAVED_PAGES = 64;

export const OPERATIONS = { write: 1, sync: 2, read: 4, rename: 8, open: 16, unlink: 32 } as const;
export const ACTIONS = {
  error: 1,
  sleep: 2,
  hang: 3,
  lie: 4,
  killBefore: 5,
  killAfter: 6,
} as const;

/** Returns the layout constants as `-D` flags for the C compiler. */
export function definitions(): readonly string[] {
  const numbers = {
    CLOCK_AT,
    CLOCK_SETTINGS,
    CLOCK_SETTING_BYTES,
    RULES_AT,
    RULES,
    RULE_BYTES,
    RULE_PATH_AT,
    RULE_PATH_BYTES,
    KEPT_AT,
    FILES_AT,
    FILES,
    FILE_BYTES,
    FILE_PATH_AT,
    FILE_PATH_BYTES,
    CONTROL_BYTES,
    PAGE_BYTES,
    SAVED_PAGES,
    ...prefixed('ON_', OPERATIONS),
    ...prefixed('DO_', ACTIONS),
  };
  return Object.entries(numbers).map(([name, value]) => `-D${name}=${value}`);
}

function prefixed(prefix: string, table: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(
    Object.entries(table).map(([name, value]) => [`${prefix}${name.toUpperCase()}`, value]),
  );
}

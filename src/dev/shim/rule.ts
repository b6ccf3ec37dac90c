/** Fault rules that fail or delay file operations in a data directory, or kill the process. */
import { ACTIONS, OPERATIONS, RULE_BYTES, RULE_PATH_AT, RULE_PATH_BYTES } from './layout.ts';
import { unreachable } from '../../runtime/assert.ts';

export type DiskOperation = keyof typeof OPERATIONS;

export type DiskAction =
  | { readonly type: 'error'; readonly code: 'EIO' | 'ENOSPC' }
  /** Delays the system call by `ms`. */
  | { readonly type: 'sleep'; readonly ms: number }
  /** Blocks until the rule is removed or the process is killed. */
  | { readonly type: 'hang' }
  /** Makes fsync return immediately without syncing anything. */
  | { readonly type: 'lie' }
  /** Kills the process just before or just after the matching system call. */
  | { readonly type: 'kill'; readonly when: 'before' | 'after' };

export interface DiskRule {
  /**
   * The file operations to match. `write` is the system call, after stdio's buffering. For
   * SSTables, `read` matches when the file is memory-mapped.
   */
  readonly on: readonly DiskOperation[];
  /**
   * A substring of the path within the data directory. For a rename, either path may match.
   * Defaults to all paths.
   */
  readonly path?: string;
  /** How many matching system calls to let through before injecting the fault. Defaults to 0. */
  readonly skip?: number;
  /** How many times to inject the fault. Unlimited by default. */
  readonly times?: number;
  readonly action: DiskAction;
}

/** Byte offsets of a fault rule's two counters: system calls matched, and faults injected. */
export const SEEN_AT = 40;
export const APPLIED_AT = 48;

const ERRORS = { EIO: 5, ENOSPC: 28 } as const;
const US_PER_MS = 1000;

/** Encodes a rule for the control file. Its first four bytes are non-zero while it is active. */
export function encodeRule(rule: DiskRule): Buffer {
  const bytes = Buffer.alloc(RULE_BYTES);
  const operations = rule.on.reduce((all, one) => all | OPERATIONS[one], 0);
  const { action, error = 0, us = 0 } = numbersOf(rule.action);
  bytes.writeUInt32LE(1, 0);
  bytes.writeUInt32LE(operations, 4);
  bytes.writeUInt32LE(action, 8);
  bytes.writeInt32LE(error, 12);
  bytes.writeBigUInt64LE(BigInt(rule.skip ?? 0), 16);
  bytes.writeBigUInt64LE(BigInt(rule.times ?? 0), 24);
  bytes.writeBigUInt64LE(BigInt(us), 32);
  const path = Buffer.from(rule.path ?? '');
  if (path.length >= RULE_PATH_BYTES) throw new Error(`${rule.path} is too long for a rule`);
  path.copy(bytes, RULE_PATH_AT);
  return bytes;
}

interface ActionNumbers {
  readonly action: number;
  readonly error?: number;
  readonly us?: number;
}

function numbersOf(action: DiskAction): ActionNumbers {
  switch (action.type) {
    case 'error':
      return { action: ACTIONS.error, error: ERRORS[action.code] };
    case 'sleep':
      return { action: ACTIONS.sleep, us: Math.round(action.ms * US_PER_MS) };
    case 'hang':
      return { action: ACTIONS.hang };
    case 'lie':
      return { action: ACTIONS.lie };
    case 'kill':
      return { action: action.when === 'before' ? ACTIONS.killBefore : ACTIONS.killAfter };
    default:
      return unreachable(action);
  }
}

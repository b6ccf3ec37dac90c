/** The reasons why a replica may outgrow its memory limit, each with its remedy. */
import { totalmem } from 'node:os';
import { type Notice, notice, textsOf } from '../notices/notice.ts';
import { bufferSizesOf, memoryLimitOf, MIN_MEMORY_BYTES, SIZED_SETTINGS } from './memory-limit.ts';
import type { Config } from './settings-schema.ts';

const MIB = 1024 * 1024;
/** At or above this memory limit, Node's heap size never causes a warning. */
const ANY_HEAP_BYTES = 1024 * MIB;

export interface ProcessMemory {
  /** The memory that the cgroups and the machine allow. */
  readonly allowedBytes: number;
  /** The memory that Node sized its heap for: its own cgroup's limit, or the machine's total. */
  readonly assumedBytes: number;
  /** Node's options, from its command line and from `NODE_OPTIONS`. */
  readonly nodeOptions: string;
}

function processMemory(): ProcessMemory {
  return {
    allowedBytes: memoryLimitOf(undefined),
    assumedBytes: Math.min(process.constrainedMemory() || Infinity, totalmem()),
    nodeOptions: [...process.execArgv, process.env['NODE_OPTIONS']].join(' '),
  };
}

/** Memory warnings shown at startup and by `--check`, including one if the limit is too low. */
export function memoryWarningsAtStart(
  limits: Config['limits'],
  memory = processMemory(),
): readonly string[] {
  const limitBytes = limits.memoryBytes ?? memory.allowedBytes;
  const warnings = textsOf(memoryWarnings(limits, memory));
  if (limitBytes >= MIN_MEMORY_BYTES) return warnings;
  const remedy =
    limits.memoryBytes === undefined ? 'give it more memory' : 'raise limits.memoryBytes';
  return [
    `the memory limit of ${inMiB(limitBytes)} MiB is below the minimum of ${inMiB(MIN_MEMORY_BYTES)} MiB, ` +
      `so the replica may exceed it: ${remedy}`,
    ...warnings,
  ];
}

/** Warnings about Synod or Node settings that do not fit the memory limit. */
export function memoryWarnings(
  limits: Config['limits'],
  memory = processMemory(),
): readonly Notice[] {
  const limitBytes = limits.memoryBytes ?? memory.allowedBytes;
  const limitMiB = inMiB(limitBytes);
  const sizes = bufferSizesOf({ memoryBytes: limitBytes });
  const oversized = SIZED_SETTINGS.filter(
    (name) => limits[name] > Math.max(sizes[name], limitBytes / 4),
  );
  const warnings = oversized.map((name) =>
    notice('setting_exceeds_memory', { setting: `limits.${name}`, limitMiB }),
  );
  if (limitBytes > memory.allowedBytes) {
    warnings.push(
      notice('memory_limit_too_high', { limitMiB, allowedMiB: inMiB(memory.allowedBytes) }),
    );
  }
  if (isHeapOversized(limitBytes, memory)) {
    // Suggest roughly the heap sizes that Node would choose if it saw the limit.
    const youngMiB = Math.floor(limitBytes / MIN_MEMORY_BYTES) * 2;
    const oldMiB = Math.floor(Math.max(MIN_MEMORY_BYTES, limitBytes / 2) / MIB);
    const nodeOptions = `--max-semi-space-size=${youngMiB} --max-old-space-size=${oldMiB}`;
    const assumedMiB = inMiB(memory.assumedBytes);
    warnings.push(notice('heap_too_large', { assumedMiB, limitMiB, nodeOptions }));
  }
  return warnings;
}

/**
 * Whether Node's heap is too large for the memory limit. False if the limit is below the supported
 * minimum, where shrinking the heap would not help.
 */
function isHeapOversized(
  limitBytes: number,
  { assumedBytes, nodeOptions }: ProcessMemory,
): boolean {
  if (limitBytes < MIN_MEMORY_BYTES || limitBytes >= ANY_HEAP_BYTES) return false;
  const isSized = [/--max.semi.space.size/, /--max.old.space.size/].every((option) =>
    option.test(nodeOptions),
  );
  return !isSized && assumedBytes > 2 * limitBytes;
}

function inMiB(bytes: number): number {
  return Math.floor(bytes / MIB);
}

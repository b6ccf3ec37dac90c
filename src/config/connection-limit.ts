/** How many client connections the limit on open files allows. */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import type { Config } from './settings-schema.ts';

/**
 * File descriptors reserved for 1,000 SSTables, 256 segment files, 1,024 peer connections, closing
 * connections, and a margin. If the open-file limit is low, half of it is reserved instead.
 */
const RESERVED_FILES = 4_096;
/** Lists the process's resource limits. Linux only. */
const LIMITS_FILE = '/proc/self/limits';

const reportSchema = z.object({
  userLimits: z.object({ open_files: z.object({ soft: z.number() }) }),
});

/** Maximum client connections. `Infinity` if the open-file limit is unlimited or unknown. */
export const MAX_CONNECTIONS = connectionsOf(openFilesLimit());

/** Maximum connections per client port. If the etcd port is on, each port gets half. */
export function maxConnectionsOf({ listen }: Config): number {
  return listen.etcd.port === undefined ? MAX_CONNECTIONS : Math.floor(MAX_CONNECTIONS / 2);
}

function connectionsOf(files: number): number {
  return Math.max(Math.floor(files / 2), files - RESERVED_FILES);
}

/**
 * Reads the open-file limit from /proc, falling back to Node's diagnostic report. The report takes
 * milliseconds and resolves the host name of every open socket, so call this before opening any.
 */
function openFilesLimit(): number {
  const [, soft] = /^Max open files +(\d+)/m.exec(limitsOfLinux()) ?? [];
  if (soft !== undefined) return Number(soft);
  const report = reportSchema.safeParse(process.report.getReport());
  return report.data?.userLimits.open_files.soft ?? Infinity;
}

function limitsOfLinux(): string {
  try {
    return readFileSync(LIMITS_FILE, 'latin1');
  } catch {
    return '';
  }
}

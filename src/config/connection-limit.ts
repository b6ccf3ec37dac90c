/** How many client connections the limit on open files allows. */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import type { Config } from './settings-schema.ts';

/**
 * Files that clients cannot use: 1,000 tables of LevelDB, 256 segments, 1,024 connections of peers,
 * connections that are being closed, and a margin. If the limit is low, half of it is reserved.
 */
const RESERVED_FILES = 4_096;
/** Only Linux has this file. */
const LIMITS_FILE = '/proc/self/limits';

const reportSchema = z.object({
  userLimits: z.object({ open_files: z.object({ soft: z.number() }) }),
});

/** `Infinity` if there is no limit, or if the system does not report it. */
export const MAX_CONNECTIONS = connectionsOf(openFilesLimit());

/** For each port that serves clients. With the etcd port there are two. */
export function mostConnectionsOf({ listen }: Config): number {
  return listen.etcd.port === undefined ? MAX_CONNECTIONS : Math.floor(MAX_CONNECTIONS / 2);
}

function connectionsOf(files: number): number {
  return Math.max(Math.floor(files / 2), files - RESERVED_FILES);
}

/**
 * A report of Node has the limit on all systems, but takes several milliseconds. It is made before
 * there are connections, because it would look up the host names of all of them.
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

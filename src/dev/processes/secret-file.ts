import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, linkSync, openSync, rmSync, writeSync } from 'node:fs';

const SECRET_BYTES = 32;

/**
 * Generates a cluster's secret unless the file exists, since a cluster keeps its secret. The write
 * is atomic, even across a crash. Returns whether a secret was generated.
 */
export function drawSecret(file: string): boolean {
  if (existsSync(file)) return false;
  const draft = `${file}.${process.pid}.tmp`;
  const descriptor = openSync(draft, 'wx', 0o600);
  try {
    writeSync(descriptor, `${randomBytes(SECRET_BYTES).toString('hex')}\n`);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
  try {
    linkSync(draft, file);
  } finally {
    rmSync(draft);
  }
  return true;
}

/** The callbacks of a database's files as promises. Each also fails if it is called too early. */
import type { FileDone, FileRange, Files } from '../../src/storage/database/files.ts';

function later<T>(
  start: (done: (error: Error | undefined, result: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    let hasReturned = false;
    start((error, result) => {
      if (!hasReturned) reject(new Error('the callback ran during the call'));
      else if (error === undefined) resolve(result);
      else reject(error);
    });
    hasReturned = true;
  });
}

export function change(start: (done: FileDone) => void): Promise<void> {
  return later<void>((done) => start((error) => done(error)));
}

export function list(files: Files): Promise<Record<string, number>> {
  return later((done) => files.list((error, sizes) => done(error, Object.fromEntries(sizes))));
}

export function read(files: Files, ranges: readonly FileRange[]): Promise<readonly Buffer[]> {
  return later((done) => files.read(ranges, done));
}

/** The text of a short file. */
export async function whole(files: Files, name: string): Promise<string> {
  const parts = await read(files, [{ name, position: 0, length: 65_536 }]);
  return Buffer.concat(parts).toString('latin1');
}

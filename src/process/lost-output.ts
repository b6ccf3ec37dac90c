/**
 * Handles write errors on stdout. A full disk fails the command. A pipe closed early, as by `head`,
 * does not: the CLI completes its work, so that nothing is left half done, and exits with the
 * status of that work.
 */
import { fstatSync, writeFileSync } from 'node:fs';
import { Writable } from 'node:stream';
import { toError } from '../runtime/errors.ts';

const STDOUT = 1;
const FAILED = 1;

/** Installs error handlers on stdout and stderr. Call it before the first write. Idempotent. */
export function guardOutput(): void {
  if (process.stderr.listenerCount('error') > 0) return;
  // Ignore errors on stderr: there is nowhere left to report them.
  process.stderr.on('error', () => undefined);
  // `bigint` works around a Node bug: after a plain `fstatSync` of a pipe, `require` fails to
  // resolve the next symlink.
  if (fstatSync(STDOUT, { bigint: true }).isFile()) {
    Object.defineProperty(process, 'stdout', {
      value: Object.assign(fileOutput(), { fd: STDOUT }),
    });
  }
  let hasFailed = false;
  process.stdout.on('error', (error: Error) => {
    if (isClosed(error) || hasFailed) return;
    hasFailed = true;
    process.stderr.write(`synod: cannot write to standard output: ${writeProblem(error)}\n`);
  });
  process.once('exit', (status) => {
    if (hasFailed && status === 0) process.exitCode = FAILED;
  });
}

/** Exits when stdout fails or is closed. For commands that only print, possibly forever. */
export function endWithReader(): void {
  process.stdout.once('error', () => process.exit());
}

/** Fails the command if stdout breaks, and prints `loss`: what was lost and what to do about it. */
export function needWholeOutput(loss: string): void {
  process.stdout.once('error', (error: Error) => {
    const why = isClosed(error) ? `synod: ${writeProblem(error)}\n` : '';
    process.stderr.write(`${why}  ${loss}\n`);
    process.exit(FAILED);
  });
}

/** A user-facing explanation of a failed write. */
export function writeProblem(error: Error): string {
  if (isClosed(error)) return 'the reader closed the pipe before the end';
  const isFull = 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
  return isFull ? `the disk is full: free some space` : error.message;
}

function isClosed(error: Error): boolean {
  return 'code' in error && (error.code === 'EPIPE' || error.code === 'ECONNRESET');
}

/**
 * A stream for stdout when it is redirected to a file. Node's own stream ignores a short write, so
 * a full disk could truncate the output without an error.
 */
function fileOutput(): Writable {
  return new Writable({
    write(chunk: Uint8Array, _encoding, done) {
      try {
        writeFileSync(STDOUT, chunk);
      } catch (error) {
        return done(toError(error));
      }
      done();
    },
  });
}

import { toError } from '../config/unknown-values.ts';

/**
 * Handles write errors on stdout. A full disk fails the command. A pipe closed early, as by `head`,
 * does not: the CLI completes its work, so that nothing is left half done, and exits with the
 * status of that work.
 */
const { fstatSync, writeFileSync } = process.getBuiltinModule('fs');

const STDOUT = 1;
const FAILED = 1;

/** Installs error handlers on stdout and stderr. Call it before the first write. Idempotent. */
export function guardOutput(): void {
  if (process.stderr.listenerCount('error') > 0) return;
  // Ignore errors on stderr: there is nowhere left to report them.
  process.stderr.on('error', () => undefined);
  let hasFailed = false;
  process.stdout.on('error', (error: Error) => {
    if (isClosed(error) || hasFailed) return;
    hasFailed = true;
    process.stderr.write(`synod: cannot write to standard output: ${writeProblem(error)}\n`);
  });
  process.once('exit', (status) => {
    if (hasFailed && status === 0) process.exitCode = FAILED;
  });
  // Use `bigint`: a plain `fstatSync` of a pipe stops `require` from resolving the next symlink.
  if (fstatSync(STDOUT, { bigint: true }).isFile()) noticeShortWrites();
}

/** Exits when stdout fails or is closed. For commands that only print, possibly forever. */
export function endWithReader(): void {
  process.stdout.once('error', () => process.exit());
}

/** Fails the command if its output is truncated. `loss` gives the consequence and the remedy. */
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

/** Detects short writes to a file on a full disk, which Node's stdout reports as successful. */
function noticeShortWrites(): void {
  // oxlint-disable-next-line no-underscore-dangle -- the name is Node's
  process.stdout._write = (chunk: Uint8Array, _encoding, done) => {
    try {
      writeFileSync(STDOUT, chunk);
    } catch (error) {
      return done(toError(error));
    }
    done();
  };
}

import { toError } from '../config/unknown-values.ts';

/**
 * What a command does when its standard output takes no more. A full disk is a failure. A reader
 * such as `head` that leaves early is not one: the CLI finishes its work, so that nothing is left
 * half done, and ends with the status of that work.
 */
const { fstatSync, writeFileSync } = process.getBuiltinModule('fs');

const STDOUT = 1;
const FAILED = 1;

/** Call it before the first write. A second call does nothing. */
export function guardOutput(): void {
  if (process.stderr.listenerCount('error') > 0) return;
  // There is nowhere left to report this.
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
  // After a plain `fstatSync` of a pipe, Node's `require` no longer resolves the next link.
  if (fstatSync(STDOUT, { bigint: true }).isFile()) noticeShortWrites();
}

/** For a command that only prints, perhaps for ever. */
export function endWithReader(): void {
  process.stdout.once('error', () => process.exit());
}

/** For output that is worthless if cut. `loss` says what follows from that, and what to do. */
export function needWholeOutput(loss: string): void {
  process.stdout.once('error', (error: Error) => {
    const why = isClosed(error) ? `synod: ${writeProblem(error)}\n` : '';
    process.stderr.write(`${why}  ${loss}\n`);
    process.exit(FAILED);
  });
}

/** Why a write failed, for people. */
export function writeProblem(error: Error): string {
  if (isClosed(error)) return 'the reader closed the pipe before the end';
  const isFull = 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
  return isFull ? `the disk is full: free some space` : error.message;
}

function isClosed(error: Error): boolean {
  return 'code' in error && (error.code === 'EPIPE' || error.code === 'ECONNRESET');
}

/** Node takes a write to a file for done even if only a part of it fitted on the disk. */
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

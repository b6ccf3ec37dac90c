/** Makes a request whose response may be large wait for memory (api/admission/memory-budget.ts). */
import { Deadline } from '../../api/admission/deadline.ts';
import { RESULT_BYTES, returnsValues } from '../../api/admission/memory-estimates.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { write } from '../request/write.ts';
import { encodePieces, type Texts } from './json-pieces.ts';

/** Reserves `bytes` of the memory budget and calls `done`, or refuses the request on timeout. */
export function whenRoom(
  exchange: HttpExchange,
  { bytes, deadlineMs }: { readonly bytes: number; readonly deadlineMs: number },
  done: () => void,
): void {
  const { clock, unsent } = exchange.context;
  const share = unsent.shareOf(exchange.response);
  if (share.take(bytes)) return done();
  share.takeLater(bytes, new Deadline(clock, deadlineMs), (hasRoom) => {
    if (hasRoom) done();
    else exchange.refuse(noRoom());
  });
}

/**
 * Reserves memory for one page of results, then calls `read`, which must call `ended` when it has
 * finished. Meant for reads that do not go through a range scan.
 */
export function readPageWhenRoom(
  exchange: HttpExchange,
  deadlineMs: number,
  read: (ended: (then: () => void) => void) => void,
): void {
  const { capacity, limits } = exchange.context;
  const ended = (then: () => void): void => {
    capacity.endPage();
    capacity.turns.later(then);
  };
  whenRoom(exchange, { bytes: limits.listBytes, deadlineMs }, () =>
    capacity.beginPage(() => read(ended)),
  );
}

/** Submits a write. If it can return stored values, first reserves memory for the response. */
export function writeWhenRoom(
  ...[exchange, operation, options, done]: Parameters<typeof write>
): void {
  if (!returnsValues(operation)) return write(exchange, operation, options, done);
  const { turns } = exchange.context.capacity;
  whenRoom(exchange, { bytes: RESULT_BYTES, deadlineMs: options.deadlineMs }, () =>
    write(exchange, operation, options, (...result) => turns.soon(() => done(...result))),
  );
}

function noRoom(): Problem {
  return new Problem(
    'overloaded',
    'responses that clients have not read have reached the memory limit (`unsentBytes`): try ' +
      'again later',
  );
}

/** Responds with the JSON in `texts`, encoded in chunks. A small response is sent immediately. */
export function respondInPieces(
  exchange: HttpExchange,
  revision: number,
  texts: Texts,
  headers: readonly string[] = [],
  status = 200,
): void {
  const { capacity, unsent } = exchange.context;
  const pieces: Uint8Array[] = [];
  const steps = encodePieces(texts, pieces);
  let bytes = 0;
  const resume = (): void => {
    const step = steps.next();
    if (step.done === true)
      return exchange.respondJson(status, revision, step.value, headers, pieces);
    const share = unsent.shareOf(exchange.response);
    // Respond even though the client is gone, to free the request's resources and audit any write.
    if (share.isClosed) return exchange.respondJson(status, revision, '{}');
    bytes += pieces.at(-1)?.length ?? 0;
    const missingBytes = bytes - share.keptBytes;
    if (missingBytes <= 0 || share.take(missingBytes)) capacity.turns.later(resume);
    else share.takeLater(missingBytes, undefined, resume);
  };
  resume();
}

/** Parses and validates a write's trace from a link, which may be truncated or edited. */
import { isObject } from '../../client/json.ts';
import type { Trace } from '../../client/routes/call.ts';

export function traceInLink(text: string | null, slot: number): Trace | undefined {
  try {
    const trace: unknown = JSON.parse(text ?? '');
    return isTrace(trace) && trace.slot === slot ? trace : undefined;
  } catch {
    return undefined;
  }
}

function isTrace(json: unknown): json is Trace {
  if (!isObject(json)) return false;
  const { accepted, ballot, forwarded, ...times } = json;
  return (
    isNumbers(times, ['slot', 'commands', 'proposedAtMs']) &&
    isNumbers(ballot, ['round', 'leader']) &&
    (forwarded === undefined || isForwarded(forwarded)) &&
    Array.isArray(accepted) &&
    accepted.every((vote) => isNumbers(vote, ['id', 'atMs']))
  );
}

function isForwarded(json: unknown): boolean {
  if (!isObject(json)) return false;
  const { learned, ...times } = json;
  return isNumbers(times, ['by', 'roundTripMs']) && (learned === undefined || isLearned(learned));
}

function isLearned(json: unknown): boolean {
  if (!isObject(json)) return false;
  const { from, ...times } = json;
  return isNumbers(times, ['afterMs']) && Array.isArray(from) && from.every(Number.isInteger);
}

/** Checks that `json` is an object of numbers that includes every `needed` field. */
function isNumbers(json: unknown, needed: readonly string[]): boolean {
  if (!isObject(json)) return false;
  return [...needed, ...Object.keys(json)].every((name) => typeof json[name] === 'number');
}

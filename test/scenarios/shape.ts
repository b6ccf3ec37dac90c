import type { Opened } from '../../src/course/engine/script.ts';

/**
 * All states and all messages in flight, with rounds counted from the highest and times from now:
 * two moments with the same shape have the same future.
 */
export function shapeOf(opened: Opened): string {
  const text = JSON.stringify(opened.state(), toPlainData);
  const rounds = [...text.matchAll(/"round":(\d+)/g)].map((match) => Number(match[1]));
  const highest = Math.max(...rounds);
  // Round 0 is not a ballot: it belongs to an acceptor that was never asked.
  return text.replaceAll(
    /"round":([1-9]\d*)/g,
    (_, round) => `"round":-${highest - Number(round)}`,
  );
}

/** Maps and sets as lists, without the counters of writes, which only grow. */
function toPlainData(key: string, value: unknown): unknown {
  if (key === 'writes') return undefined;
  if (value instanceof Map) return [...value];
  if (value instanceof Set) return [...value];
  return value;
}

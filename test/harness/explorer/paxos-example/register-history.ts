/**
 * The calls of all clients to one register, as a partial order. It holds the completed calls of
 * each client in order, and its open call. Each call notes how many calls of every other client had
 * returned before it began. Histories with the same partial order are equal.
 */

/** One character, or `NOTHING` before the first write. */
export type Value = string;
export const NOTHING: Value = '';

export interface RegisterCall {
  readonly input: { readonly type: 'write'; readonly value: Value } | { readonly type: 'read' };
  /** For each client, the number of calls that had completed when this one began. */
  readonly after: readonly number[];
  /** What a read returned; `undefined` for an open call or a write. */
  readonly output: Value | undefined;
}

interface ClientHistory {
  readonly completed: readonly RegisterCall[];
  readonly underWay: RegisterCall | undefined;
}

/** One entry per client. */
export type RegisterHistory = readonly ClientHistory[];

export function emptyHistory(clients: number): RegisterHistory {
  return Array.from({ length: clients }, () => ({ completed: [], underWay: undefined }));
}

export function invoke(
  history: RegisterHistory,
  client: number,
  input: RegisterCall['input'],
): RegisterHistory {
  const after = history.map(({ completed }, place) => (place === client ? 0 : completed.length));
  return history.map((one, place) =>
    place === client ? { ...one, underWay: { input, after, output: undefined } } : one,
  );
}

export function complete(
  history: RegisterHistory,
  client: number,
  output: Value | undefined,
): RegisterHistory {
  return history.map((one, place) => {
    if (place !== client || one.underWay === undefined) return one;
    const call = { ...one.underWay, output };
    return { completed: [...one.completed, call], underWay: undefined };
  });
}

/** Whether some order of the calls explains all answers. Open calls may or may not be included. */
export function isLinearizable(history: RegisterHistory): boolean {
  return canContinue(
    history,
    history.map(() => 0),
    NOTHING,
  );
}

/** `taken` is the number of calls of each client in the order so far. */
function canContinue(history: RegisterHistory, taken: readonly number[], value: Value): boolean {
  if (history.every(({ completed }, client) => (taken[client] ?? 0) >= completed.length)) {
    return true;
  }
  return history.some(({ completed, underWay }, client) => {
    const position = taken[client] ?? 0;
    const call = position < completed.length ? completed[position] : undefined;
    const next = call ?? (position === completed.length ? underWay : undefined);
    if (next === undefined || !next.after.every((count, other) => (taken[other] ?? 0) >= count)) {
      return false;
    }
    const isWrong = next.input.type === 'read' && call !== undefined && call.output !== value;
    if (isWrong) return false;
    const after = taken.map((count, other) => (other === client ? count + 1 : count));
    return canContinue(history, after, next.input.type === 'write' ? next.input.value : value);
  });
}

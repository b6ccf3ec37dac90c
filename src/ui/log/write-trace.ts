/**
 * The steps of one write, as the server measured them for `?trace` (docs/internals/write-path.md).
 */
import { isObject, type JsonObject, listIn, numberIn, objectOf } from '../../client/json.ts';

export interface Vote {
  readonly id: number;
  /** When the leader counted it. */
  readonly atMs: number;
  /** How long the replica needed, mostly for its disk. */
  readonly heldMs: number | undefined;
  /** There and back. */
  readonly networkMs: number | undefined;
}

/** `AtMs` counts from the moment at which the leader had the whole command. */
export interface WriteTrace {
  readonly slot: number;
  readonly ballot: { readonly round: number; readonly leader: number };
  /** How many commands share the slot. */
  readonly commands: number;
  readonly proposedAtMs: number;
  readonly syncMs: number | undefined;
  /** In the order in which the leader counted them. */
  readonly accepted: readonly Vote[];
  readonly chosenAtMs: number | undefined;
  readonly appliedAtMs: number | undefined;
  /** By a follower that got the request first. */
  readonly forwarded: { readonly by: number; readonly roundTripMs: number } | undefined;
}

export function writeTraceOf(json: JsonObject): WriteTrace {
  const ballot = objectOf(json['ballot']);
  const { forwarded } = json;
  return {
    slot: numberIn(json, 'slot'),
    ballot: { round: numberIn(ballot, 'round'), leader: numberIn(ballot, 'leader') },
    commands: numberIn(json, 'commands'),
    proposedAtMs: numberIn(json, 'proposedAtMs'),
    syncMs: maybe(json, 'syncMs'),
    accepted: listIn(json, 'accepted').map(objectOf).map(voteOf),
    chosenAtMs: maybe(json, 'chosenAtMs'),
    appliedAtMs: maybe(json, 'appliedAtMs'),
    forwarded: isObject(forwarded)
      ? { by: numberIn(forwarded, 'by'), roundTripMs: numberIn(forwarded, 'roundTripMs') }
      : undefined,
  };
}

/** From a link, which somebody may have cut. */
export function traceInLink(text: string | null, slot: number): WriteTrace | undefined {
  if (text === null) return undefined;
  try {
    const trace = writeTraceOf(objectOf(JSON.parse(text)));
    return trace.slot === slot ? trace : undefined;
  } catch {
    return undefined;
  }
}

function voteOf(json: JsonObject): Vote {
  const times = { heldMs: maybe(json, 'heldMs'), networkMs: maybe(json, 'networkMs') };
  return { id: numberIn(json, 'id'), atMs: numberIn(json, 'atMs'), ...times };
}

function maybe(json: JsonObject, name: string): number | undefined {
  const value = json[name];
  return typeof value === 'number' ? value : undefined;
}

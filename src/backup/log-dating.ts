/**
 * Cuts fetched slots into log files, and dates each by its last batch. Where the leaders' clock went
 * back, one file ends before that batch and another with it. So the names alone show every time
 * that the clock has passed more than once (restore-goal.ts).
 */
import { ballotOfBatch } from '../kv/batch-codec.ts';
import { type Ballot, isHigher, ZERO_BALLOT } from '../paxos/ballot.ts';
import type { Command } from '../paxos/command.ts';
import { wallMsOf } from '../applier/applier.ts';

/** The highest ballot so far, and the time of the last batch if that is known. */
export interface Dating {
  readonly ballot: Ballot;
  readonly wallMs: number | undefined;
}

export interface DatedPart {
  readonly commands: Command[];
  dating: Dating;
}

export const UNDATED: Dating = { ballot: ZERO_BALLOT, wallMs: undefined };

export function datingAfter(before: Dating, command: Command): Dating {
  if (command.type === 'stop') return { ballot: ZERO_BALLOT, wallMs: before.wallMs };
  const ballot = command.type === 'noop' ? command.ballot : ballotOfBatch(command.bytes);
  // A deposed leader's batch may be chosen much later, and then has no effect (applier/stamp.ts).
  if (ballot === undefined || isHigher(before.ballot, ballot)) return before;
  return { ballot, wallMs: wallMsOf(command) || before.wallMs };
}

export function datedParts(start: Dating, commands: readonly Command[]): readonly DatedPart[] {
  const parts: DatedPart[] = [];
  let open: DatedPart | undefined;
  let before = start;
  for (const command of commands) {
    const dating = datingAfter(before, command);
    const wentBack = (dating.wallMs ?? Infinity) < (before.wallMs ?? Infinity);
    if (open === undefined || (wentBack && before.wallMs !== undefined)) {
      open = { commands: [], dating };
      parts.push(open);
    }
    open.commands.push(command);
    open.dating = dating;
    before = dating;
    if (wentBack) open = undefined;
  }
  return parts;
}

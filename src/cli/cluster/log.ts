/** `synod log`: what the replicas agreed on, slot by slot. */
import type { LogCommand, LogEntry } from '../../client/routes/maintenance.ts';
import { commandText } from '../../client/command-text.ts';
import type { Call } from '../command-tree.ts';
import { UsageError } from '../../process/exit-status.ts';

const HEAD = ['SLOT', 'BALLOT', 'STATE', 'ACCEPTED BY', 'COMMANDS'];
/** How many of the most recent slots to show when no range is given. */
const LAST = 20;

interface SlotRange {
  readonly from?: number;
  readonly to?: number;
}

export async function log({ args, session }: Call<object>): Promise<void> {
  const { out } = session;
  const { from: first, to } = args[0] === undefined ? await lastSlots(session) : rangeOf(args[0]);
  let from = first;
  let hasHead = true;
  do {
    const range = { from, to };
    const page = await session.read(({ maintenance }, call) =>
      maintenance.log({ ...range, ...call }),
    );
    const slots = page.items;
    if (session.isJson) for (const slot of slots) out.json(slot);
    else out.table(HEAD, slots.map(rowOf), { hasHead });
    hasHead = false;
    from = page.next ?? undefined;
  } while (from !== undefined);
}

async function lastSlots(session: Call<object>['session']): Promise<SlotRange> {
  const { chosenUpTo } = await session.read(({ cluster }, call) => cluster.status(call));
  return { from: Math.max(1, chosenUpTo - LAST + 1) };
}

/** Parses an inclusive slot range: `7`, `7..9`, `7..` or `..9`. */
function rangeOf(text: string): SlotRange {
  const [, from = '', dots, to = ''] = /^(\d*)(\.\.)?(\d*)$/.exec(text) ?? [];
  if (from === '' && to === '')
    throw new UsageError(`"${text}" is not a range of slots such as 7..9`);
  if (dots === undefined) return { from: Number(from), to: Number(from) };
  return { ...(from !== '' && { from: Number(from) }), ...(to !== '' && { to: Number(to) }) };
}

function rowOf({ acceptedBy, ballot, command, slot, state }: LogEntry): readonly string[] {
  const { leader, round } = ballot;
  return [String(slot), `${round}.${leader}`, state, acceptedBy.join(','), commandsText(command)];
}

function commandsText({ commands, type }: LogEntry['command']): string {
  if (type === 'stop') return '(new members)';
  return commands.length === 0 ? '(nothing)' : commands.map(withResult).join('; ');
}

const RESULTS = {
  done: '',
  elseDone: ' [else ran]',
  elseUnchanged: ' [else ran, and changed nothing]',
  unchanged: ' [changed nothing]',
  replayed: ' [a retry, not executed again]',
  void: ' [skipped: from a former leader]',
} as const;

function withResult(command: LogCommand): string {
  const { code, result = 'done' } = command;
  return commandText(command) + (result === 'refused' ? ` [refused: ${code}]` : RESULTS[result]);
}

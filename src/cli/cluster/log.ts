/** `synod log`: what the replicas agreed on, slot by slot. */
import { commandText } from '../../client/command-text.ts';
import { isObject, listIn, objectOf } from '../../client/json.ts';
import type { Call } from '../command-tree.ts';
import { UsageError } from '../../process/exit-status.ts';

const HEAD = ['SLOT', 'BALLOT', 'STATE', 'ACCEPTED BY', 'COMMANDS'];
/** Without a range, the last slots are shown. */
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
    const page = await session.readJson('/v1/log', { query: { from, to } });
    const slots = listIn(page, 'items');
    if (session.isJson) for (const slot of slots) out.json(slot);
    else out.table(HEAD, slots.map(rowOf), { hasHead });
    hasHead = false;
    from = typeof page['next'] === 'number' ? page['next'] : undefined;
  } while (from !== undefined);
}

async function lastSlots(session: Call<object>['session']): Promise<SlotRange> {
  const { chosenUpTo } = await session.readJson('/v1/cluster');
  return { from: Math.max(1, Number(chosenUpTo) - LAST + 1) };
}

/** `7`, `7..9`, `7..` or `..9`; both ends are included. */
function rangeOf(text: string): SlotRange {
  const [, from = '', dots, to = ''] = /^(\d*)(\.\.)?(\d*)$/.exec(text) ?? [];
  if (from === '' && to === '') throw new UsageError(`"${text}" is no range of slots such as 7..9`);
  if (dots === undefined) return { from: Number(from), to: Number(from) };
  return { ...(from !== '' && { from: Number(from) }), ...(to !== '' && { to: Number(to) }) };
}

function rowOf(json: unknown): readonly string[] {
  const { acceptedBy, ballot, command, slot, state } = objectOf(json);
  const { leader, round } = objectOf(ballot);
  const accepted = Array.isArray(acceptedBy) ? acceptedBy.join(',') : '';
  return [
    String(slot),
    `${String(round)}.${String(leader)}`,
    String(state),
    accepted,
    told(command),
  ];
}

function told(json: unknown): string {
  const command = objectOf(json);
  const commands = Array.isArray(command['commands']) ? command['commands'] : [];
  if (command['type'] === 'stop') return '(new members)';
  if (commands.length === 0) return '(nothing)';
  return commands.filter(isObject).map(commandText).join('; ');
}

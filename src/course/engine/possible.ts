/** The acts that a reader can choose from. */
import { type Faults, isLink } from './faults.ts';
import type { Act, MessageInFlight } from './play.ts';
import type { Processes, Typed } from './processes.ts';
import { RULES } from './rules.ts';

export function possibleActs<Message extends Typed>(
  processes: Processes<Message>,
  faults: Faults,
  inFlight: readonly MessageInFlight[],
): readonly Act[] {
  return [
    ...inFlight.flatMap((message) => handlings(faults, message)),
    ...processes.actors.flatMap(({ name }) => [
      ...(faults.canAct(name) ? processes.verbsOf(name) : []).map((type): Act => {
        return { type, who: name };
      }),
      ...faultsOf(faults, name),
    ]),
    ...links(processes, faults),
    ...RULES.map((rule): Act => ({ type: faults.broken.has(rule) ? 'mend' : 'break', rule })),
    { type: 'wait' },
  ];
}

function handlings({ paused }: Faults, { id, to }: MessageInFlight): readonly Act[] {
  const arrivals = paused.has(to) ? [] : (['deliver', 'duplicate'] as const);
  return [...arrivals, 'drop' as const, 'delay' as const].map((type) => ({ type, message: id }));
}

function faultsOf({ down, paused }: Faults, who: string): readonly Act[] {
  if (down.has(who)) {
    return [
      { type: 'restart', who },
      { type: 'wipe', who },
    ];
  }
  return [
    { type: 'crash', who },
    { type: 'wipe', who },
    { type: paused.has(who) ? 'resume' : 'pause', who },
  ];
}

function links<Message extends Typed>(
  { actors }: Processes<Message>,
  faults: Faults,
): readonly Act[] {
  return actors.flatMap((from) => {
    const others = actors.filter((to) => isLink(from, to));
    return others.map((to): Act => {
      const link = { from: from.name, to: to.name };
      return { type: faults.isCut(link) ? 'heal' : 'cut', ...link };
    });
  });
}

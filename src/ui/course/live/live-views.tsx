/** The live cluster's two views: a ring of machines, and a sequence diagram of recent events. */
import { useComputed } from '@preact/signals';
import type { JSX } from 'preact';
import type { Deed } from '../../../course/live/live-run.ts';
import type { Drawing } from '../../diagram/drawing.ts';
import { Lanes } from '../../diagram/lanes.tsx';
import type { Places } from '../../diagram/machine-places.ts';
import { Machines, Packets } from '../../diagram/machines.tsx';
import { isStill } from '../motion.ts';
import { drawingOf } from '../scene-drawing.ts';
import { lookOf, pictureOf } from '../scene-machines.ts';
import { clockOf, type LivePlayer } from './live-player.ts';
import { TEXT } from './live-texts.ts';

const SHOWN_EVENTS = 40;
/** How many recent events to scan. Most are heartbeats, which the diagram leaves out. */
const SEARCHED_MOMENTS = 10 * SHOWN_EVENTS;

interface ViewProps {
  readonly player: LivePlayer;
}

export function bothWays(type: 'cut' | 'heal', from: string, to: string): readonly Deed[] {
  return [
    { type, from: to, to: from },
    { type, from, to },
  ];
}

export function Ring({ player }: ViewProps): JSX.Element {
  const words = TEXT.value;
  const { machines, places, wires } = pictureOf(player.frame.value);
  const pressOf = (label: string, ...deeds: readonly Deed[]) => ({
    label,
    act: () => player.perform(...deeds),
  });
  return (
    <Machines
      label={words.label}
      places={places}
      machines={machines.map((machine) => {
        const { lines, look, name: who } = machine;
        const press =
          look === 'down'
            ? pressOf(words.restart(who, lines.join()), { type: 'restart', who })
            : pressOf(words.crash(who, lines.join()), { type: 'crash', who });
        return { ...machine, press };
      })}
      wires={wires.map(({ from, isCut, to }) => {
        const type = isCut ? 'heal' : 'cut';
        return {
          from,
          to,
          isCut,
          press: pressOf(words[type](from, to), ...bothWays(type, from, to)),
        };
      })}
    >
      <Flying player={player} places={places} />
    </Machines>
  );
}

/**
 * Draws the in-flight messages, the only part that is redrawn on every frame. If the user prefers
 * reduced motion, they are drawn stationary, halfway along their links.
 */
function Flying({ places, player }: ViewProps & { readonly places: Places }): JSX.Element {
  const { cuts, inFlight } = player.frame.value;
  const packets = inFlight.map(({ from, id, text, ticks: [sent, due], to }) => {
    const share = isStill.value ? 0.5 : Math.min(1, (player.time.value - sent) / (due - sent));
    const isCut = cuts.some((cut) => cut.from === from && cut.to === to);
    const label = TEXT.value.drop(text, from, to);
    const press = { label, act: () => player.perform({ type: 'drop', message: id }) };
    return { id, from, to, ...lookOf(text), share: isCut ? Math.min(0.5, share) : share, press };
  });
  return <Packets packets={packets} places={places} />;
}

export function LiveLanes({ player }: ViewProps): JSX.Element {
  // Subscribe to new events only: the frame changes on every tick.
  void useComputed(() => player.frame.value.momentCount).value;
  const drawing = recentDrawing(player);
  return <Lanes {...drawing} label={TEXT.value.lanes} current={drawing.events.length - 1} />;
}

export function recentDrawing(player: LivePlayer): Drawing {
  const { actors, momentCount: count } = player.frame.peek();
  const first = Math.max(0, count - SEARCHED_MOMENTS);
  const shown = player.run.moments
    .slice(first, count)
    .map((moment, index) => ({ moment, at: first + index }))
    .filter(({ moment }) => moment.kind === 'action' || lookOf(moment.text).kind !== 'beat')
    .slice(-SHOWN_EVENTS);
  const moments = shown.map(({ moment }, row) => {
    const sentAt = shown.findLastIndex(({ at }) => at <= (moment.sentAt ?? 0));
    return { ...moment, sentAt: sentAt < 0 ? row : sentAt };
  });
  return drawingOf({ actors, moments, inFlight: [] }, ({ action }) => clockOf(action));
}

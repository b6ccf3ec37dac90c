/**
 * Draws machines, their links, and the messages between them, independently of the data source. Any
 * element with a `press` handler becomes a button.
 */
import type { ComponentChildren, JSX, SVGAttributes } from 'preact';
import {
  between,
  BOX_HEIGHT,
  MACHINE_RADIUS,
  type Places,
  type Point,
  WIDTH,
} from './machine-places.ts';

interface Press {
  readonly label: string;
  readonly act: () => void;
}

export interface Machine {
  readonly name: string;
  /** Up to two short lines describing the machine's state. A machine with a log shows only one. */
  readonly lines: readonly string[];
  readonly look: 'plain' | 'leader' | 'candidate' | 'learned' | 'down';
  /** Remaining fraction of the machine's election timeout, from 1 to 0. */
  readonly timer?: number | undefined;
  /** Log slots to draw beside the machine. If set, the machine is a circle instead of a box. */
  readonly log?: readonly { readonly text: string; readonly state: string }[] | undefined;
  readonly press?: Press | undefined;
}

export interface Wire {
  readonly from: string;
  readonly to: string;
  readonly isCut: boolean;
  readonly press?: Press | undefined;
}

export interface Packet extends Omit<Wire, 'isCut'> {
  readonly id: number | string;
  readonly kind: 'phase1' | 'phase2' | 'beat' | 'refusal';
  readonly isAnswer: boolean;
  /** The message's progress along its link, from 0 to 1. */
  readonly share: number;
  /** A letter drawn inside the message's dot. */
  readonly letter?: string | undefined;
  /** Highlights the message that the caption describes. */
  readonly isMain?: boolean;
  readonly isLost?: boolean;
}

export interface Picture {
  readonly places: Places;
  readonly machines: readonly Machine[];
  readonly wires: readonly Wire[];
}

const TIMER_RADIUS = MACHINE_RADIUS + 5;
const SLOT_WIDTH = 17;
const MAX_BOX_WIDTH = 116;

/** Draws machines and links. `Packets` are passed as children, since they re-render more often. */
export function Machines(
  props: Picture & { readonly label: string; readonly children: ComponentChildren },
): JSX.Element {
  const { children, label, machines, places, wires } = props;
  const role = machines.some(({ press }) => press !== undefined) ? 'group' : 'img';
  return (
    <svg class="machines" viewBox={`0 0 ${WIDTH} ${places.height}`} role={role} aria-label={label}>
      {wires.map((wire) => (
        <DrawnWire key={wire.from + wire.to} wire={wire} places={places} />
      ))}
      {machines.map((machine) => (
        <DrawnMachine key={machine.name} machine={machine} places={places} />
      ))}
      {children}
    </svg>
  );
}

export function Packets(props: {
  readonly packets: readonly Packet[];
  readonly places: Places;
}): JSX.Element {
  const { packets, places } = props;
  return (
    <g>
      {packets.map(({ from, id, isAnswer, isLost, isMain, kind, letter, press, share, to }) => {
        const [start, end] = [placeOf(places, from), placeOf(places, to)];
        // A message appears and disappears at a machine's edge, not at its centre.
        const edge = TIMER_RADIUS / Math.hypot(end.x - start.x, end.y - start.y);
        const { x, y } = between(start, end, edge + share * (1 - 2 * edge));
        return (
          <g
            key={id}
            class={`machines-packet machines-${kind}${isAnswer ? ' machines-answer' : ''}`}
            transform={`translate(${x.toFixed(1)} ${y.toFixed(1)})`}
            {...buttonOf(press)}
          >
            {press !== undefined && <circle class="machines-reach" r={14} />}
            {isMain === true && <circle class="machines-halo" r={15} />}
            <circle
              class="machines-dot"
              r={kind === 'beat' ? 4.5 : letter === undefined ? 6.5 : 9}
            />
            {letter !== undefined && <text class="machines-letter">{letter}</text>}
            {isLost === true && <path class="machines-cross" d="M-9-9 9 9M-9 9 9-9" />}
          </g>
        );
      })}
    </g>
  );
}

function DrawnWire(props: { readonly wire: Wire; readonly places: Places }): JSX.Element {
  const { places, wire } = props;
  const [from, to] = [placeOf(places, wire.from), placeOf(places, wire.to)];
  const line = `M${from.x} ${from.y}L${to.x} ${to.y}`;
  const middle = `M${(from.x + to.x) / 2} ${(from.y + to.y) / 2}`;
  return (
    <g
      class={wire.isCut ? 'machines-wire machines-cut' : 'machines-wire'}
      {...buttonOf(wire.press)}
    >
      {wire.press !== undefined && <path class="machines-reach" d={line} />}
      <path class="machines-line" d={line} />
      {wire.isCut && <path class="machines-cross" d={`${middle}m-6-6l12 12m0-12l-12 12`} />}
    </g>
  );
}

function DrawnMachine(props: { readonly machine: Machine; readonly places: Places }): JSX.Element {
  const { machine, places } = props;
  const { x, y } = placeOf(places, machine.name);
  const inRow = [...places.of.values()].filter((place) => place.y === y).length;
  return (
    <g class={`machines-machine machines-${machine.look}`} transform={`translate(${x} ${y})`}>
      {machine.log === undefined ? (
        <Box machine={machine} width={Math.min(MAX_BOX_WIDTH, WIDTH / inRow - 6)} />
      ) : (
        <>
          <Disc machine={machine} />
          <Slots log={machine.log} x={(x - WIDTH / 2) / 6} y={y < places.height / 2 ? -49 : 49} />
        </>
      )}
    </g>
  );
}

function Box(props: { readonly machine: Machine; readonly width: number }): JSX.Element {
  const { machine, width } = props;
  const top = -7.5 * machine.lines.length;
  return (
    <>
      <rect
        class="machines-body"
        x={-width / 2}
        y={-BOX_HEIGHT / 2}
        width={width}
        height={BOX_HEIGHT}
        rx={14}
      />
      <text class="machines-name" y={top}>
        {machine.name}
      </text>
      {machine.lines.map((line, index) => (
        <text key={index} y={top + 16 + 14 * index}>
          {line}
        </text>
      ))}
    </>
  );
}

function Disc({ machine }: { readonly machine: Machine }): JSX.Element {
  const { lines, name, press, timer = 0 } = machine;
  return (
    <g {...buttonOf(press)}>
      <circle class="machines-reach" r={TIMER_RADIUS + 3} />
      <circle class="machines-body" r={MACHINE_RADIUS} />
      {timer > 0 && (
        <circle
          class="machines-timer"
          r={TIMER_RADIUS}
          pathLength={1}
          stroke-dasharray={`${timer.toFixed(3)} 1`}
          transform="rotate(-90)"
        />
      )}
      <text class="machines-name" y={-7}>
        {name}
      </text>{' '}
      <text y={9}>{lines[0]}</text>
    </g>
  );
}

function Slots({ log, x, y }: Point & { readonly log: NonNullable<Machine['log']> }): JSX.Element {
  return (
    <g transform={`translate(${x - (log.length * SLOT_WIDTH) / 2} ${y})`} aria-hidden="true">
      {log.map(({ state, text }, index) => (
        <g key={index} class={`machines-slot machines-slot-${state}`}>
          <rect x={index * SLOT_WIDTH + 1} y={-9} width={SLOT_WIDTH - 2} height={18} rx={3} />
          <text x={(index + 0.5) * SLOT_WIDTH}>{text}</text>
        </g>
      ))}
    </g>
  );
}

function placeOf(places: Places, name: string): Point {
  return places.of.get(name) ?? { x: 0, y: 0 };
}

function buttonOf(press: Press | undefined): SVGAttributes<SVGGElement> {
  if (press === undefined) return {};
  return {
    role: 'button',
    tabindex: 0,
    'aria-label': press.label,
    onClick: press.act,
    onKeyDown: (event) => {
      if (event.key !== 'Enter' && event.key !== ' ') return;
      event.preventDefault();
      press.act();
    },
  };
}

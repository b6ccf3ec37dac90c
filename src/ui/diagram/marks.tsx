/** The SVG shapes of a sequence diagram: lanes, arrows, crosses, dots and banners. */
import type { JSX } from 'preact';
import type { DrawnEvent } from './drawing.ts';
import type { PlacedBanner, PlacedLane, PlacedRow, PlacedText, Wire } from './layout.ts';

const HEAD_LENGTH = 8;
const HEAD_WIDTH = 4;
const CROSS = 5;
const DOT = 4.5;
const BANNER_LINE = 22;

export function DrawnLane({ lane }: { readonly lane: PlacedLane }): JSX.Element {
  return (
    <>
      {lane.spans.map(({ bottom, state, top }) => (
        <line
          key={top}
          class={`lanes-life lanes-${state}`}
          x1={lane.x}
          x2={lane.x}
          y1={top}
          y2={bottom}
        />
      ))}
    </>
  );
}

export interface DrawnRowProps {
  readonly row: PlacedRow;
  readonly width: number;
  readonly timesEnd: number;
  readonly tense: 'past' | 'current' | 'future';
}

/**
 * A row's background layer: its highlight and the path of its in-flight message. All backgrounds
 * are drawn before any label, so that no line covers text.
 */
export function RowBehind({ tense, row, width }: DrawnRowProps): JSX.Element {
  return (
    <g class={classesOf(row, tense)}>
      {tense === 'current' && (
        <rect class="lanes-now" x={0} y={row.top} width={width} height={row.height} />
      )}
      {row.wire !== undefined && <path class="lanes-waits" d={row.wire.waits} />}
    </g>
  );
}

export function DrawnRow({ tense, row, timesEnd, width }: DrawnRowProps): JSX.Element {
  const { banner, event, label, reason, wire, x, y } = row;
  return (
    <g class={classesOf(row, tense)}>
      {event.time !== undefined && (
        <text class="lanes-time" x={timesEnd} y={y + 4} text-anchor="end">
          {event.time}
        </text>
      )}
      <Words text={label} kind={wire === undefined ? 'action' : 'message'} />
      {reason !== undefined && <Words text={reason} kind={event.mark?.kind ?? 'reason'} />}
      {wire === undefined ? (
        <circle class="lanes-dot" cx={x} cy={y} r={DOT} />
      ) : (
        <Arrow wire={wire} y={y} end={event.end} />
      )}
      {banner !== undefined && <Banner banner={banner} width={width} />}
    </g>
  );
}

function classesOf({ event }: PlacedRow, tense: string): string {
  const phase = event.phase === undefined ? '' : ` lanes-phase${event.phase}`;
  const end = event.end === undefined ? '' : ` lanes-${event.end.replace(' ', '-')}`;
  return `lanes-row lanes-${tense}${phase}${end}`;
}

function Arrow(props: {
  readonly wire: Wire;
  readonly y: number;
  readonly end: DrawnEvent['end'];
}): JSX.Element {
  const { end, wire, y } = props;
  const isStopped = end === 'refused' || end === 'lost';
  const back = wire.isToTheRight ? -HEAD_LENGTH : HEAD_LENGTH;
  const across = CROSS * 2;
  return (
    <>
      <path
        class="lanes-crosses"
        d={wire.crosses}
        pathLength={end === 'under way' ? undefined : 1}
      />
      {isStopped ? (
        <path
          class="lanes-cross"
          d={`M${wire.x - CROSS} ${y - CROSS}l${across} ${across}m0 ${-across}l${-across} ${across}`}
        />
      ) : (
        <path class="lanes-head" d={`M${wire.x} ${y}l${back} ${-HEAD_WIDTH}v${HEAD_WIDTH * 2}z`} />
      )}
    </>
  );
}

/** A label outlined in the background colour, so that it stays legible over the lanes. */
function Words({ kind, text }: { readonly text: PlacedText; readonly kind: string }): JSX.Element {
  return (
    <text class={`lanes-text lanes-text-${kind}`} x={text.x} y={text.y}>
      {text.text}
    </text>
  );
}

function Banner({ banner, width }: { readonly banner: PlacedBanner; readonly width: number }) {
  const { mark, text, top } = banner;
  return (
    <g class={`lanes-banner lanes-banner-${mark.kind}`}>
      <rect x={0} y={top} width={width} height={BANNER_LINE} />
      <text x={text.x} y={text.y}>
        {text.text}
      </text>
    </g>
  );
}

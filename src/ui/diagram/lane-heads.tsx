/** The names of the lanes, which stay in view while the drawing scrolls. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { FONT_SIZE, type Layout } from './layout.ts';
import { fitted } from './text-width.ts';

const TEXT = texts({ facts: 'What changed' }, { facts: '发生的变化' });

const GROUP_LINE = 14;
const NAME_LINE = 33;
export const HEADS_HEIGHT = 42;
const GROUP_GAP = 4;

export function LaneHeads({ layout }: { readonly layout: Layout }): JSX.Element {
  return (
    <div class="lanes-heads" aria-hidden="true">
      <LaneNames layout={layout} />
      <span>{TEXT.value.facts}</span>
    </div>
  );
}

export function LaneNames({ layout }: { readonly layout: Layout }): JSX.Element {
  const hasGroups = layout.groups.length > 0;
  const up = hasGroups ? 0 : GROUP_LINE;
  return (
    <svg width={layout.width} height={HEADS_HEIGHT - up}>
      {layout.groups.map(({ left, name, right }) => (
        <g key={left}>
          <text class="lanes-group" x={(left + right) / 2} y={GROUP_LINE} text-anchor="middle">
            {fitted(name, FONT_SIZE, right - left - GROUP_GAP)}
          </text>
          <line
            class="lanes-brace"
            x1={left + GROUP_GAP}
            x2={right - GROUP_GAP}
            y1={GROUP_LINE + GROUP_GAP}
            y2={GROUP_LINE + GROUP_GAP}
          />
        </g>
      ))}
      {layout.lanes.map(({ name, spans, x }) => {
        const state = spans.at(-1)?.state ?? 'up';
        return (
          <text
            key={name}
            class={`lanes-name lanes-${state}`}
            x={x}
            y={NAME_LINE - up}
            text-anchor="middle"
          >
            {name}
          </text>
        );
      })}
    </svg>
  );
}

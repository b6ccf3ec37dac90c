/** Exports a diagram as SVG for slides and papers, independent of the window size and theme. */
import { type JSX, render } from 'preact';
import type { Drawing } from './drawing.ts';
import { HEADS_HEIGHT, LaneNames } from './lane-heads.tsx';
import { DrawnEvents } from './lanes.tsx';
import { FONT_SIZE, layoutOf } from './layout.ts';
import { widthOf } from './text-width.ts';

const LANES_WIDTH = 720;
const MARGIN = 16;
/** Styles to inline as attributes, because many SVG viewers support little CSS. */
const SHAPE_STYLES = ['fill', 'stroke', 'stroke-width', 'stroke-dasharray', 'opacity'];
const TEXT_STYLES = ['fill', 'font-family', 'font-size', 'font-weight'];

export function svgFile(drawing: Drawing, title: string): string {
  // Attach the diagram to the document, because detached elements have no computed styles.
  const holder = document.body.appendChild(document.createElement('div'));
  holder.className = 'lanes lanes-file';
  try {
    render(<Picture drawing={drawing} title={title} />, holder);
    for (const element of holder.querySelectorAll('text, path, line, circle, g > rect')) {
      const style = getComputedStyle(element);
      for (const name of element.tagName === 'text' ? TEXT_STYLES : SHAPE_STYLES) {
        element.setAttribute(name, style.getPropertyValue(name));
      }
    }
    return new XMLSerializer().serializeToString(holder.firstElementChild ?? holder);
  } finally {
    render(null, holder);
    holder.remove();
  }
}

function Picture({
  drawing,
  title,
}: {
  readonly drawing: Drawing;
  readonly title: string;
}): JSX.Element {
  const layout = layoutOf(drawing, LANES_WIDTH);
  const notes = layout.rows.map(({ event, y }) => ({ y, text: event.facts?.join('; ') ?? '' }));
  const notesWidth = Math.max(0, ...notes.map(({ text }) => widthOf(text, FONT_SIZE)));
  const width = Math.ceil(LANES_WIDTH + notesWidth + 3 * MARGIN);
  const height = HEADS_HEIGHT + layout.height + 2 * MARGIN;
  return (
    <svg width={width} height={height} viewBox={`0 0 ${width} ${height}`} role="img">
      <title>{title}</title>
      <rect width={width} height={height} fill="#fff" />
      <g transform={`translate(${MARGIN} ${MARGIN})`}>
        <LaneNames layout={layout} />
        <g transform={`translate(0 ${HEADS_HEIGHT})`}>
          <DrawnEvents layout={layout} current={undefined} />
          {notes.map(({ text, y }) => (
            <text key={y} x={LANES_WIDTH + MARGIN} y={y}>
              {text}
            </text>
          ))}
        </g>
      </g>
    </svg>
  );
}

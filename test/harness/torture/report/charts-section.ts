/** The canvases of the charts. The script of the page draws into them. */
import type { RunRecord } from '../run-record.ts';
import { html, type Markup } from './markup.ts';

const KEYS =
  'Drag to move. Drag with Shift to zoom into a span. Use the wheel with Ctrl to zoom; after a click, the wheel alone is enough. Keys: ← → move; + − zoom; 0 shows the whole run; ↑ ↓ select another process; n and p select the next and the previous operation; e selects the next failed or unknown one; Esc selects none.';

export function chartsSection({ samples }: RunRecord): Markup {
  return html`<nav class="navigator" aria-label="Visible part of the run">
      <canvas
        id="overview"
        class="chart"
        tabindex="0"
        role="img"
        aria-label="The whole run with rate, faults and findings; drag to select the visible part"
      ></canvas>
      <div class="tools">
        <button type="button" data-move="left" title="Earlier (←)" aria-label="Earlier">←</button>
        <button type="button" data-move="right" title="Later (→)" aria-label="Later">→</button>
        <button type="button" data-move="in" title="Zoom in (+)" aria-label="Zoom in">+</button>
        <button type="button" data-move="out" title="Zoom out (−)" aria-label="Zoom out">−</button>
        <button type="button" data-move="whole" title="The whole run (0)">Whole run</button>
        <output id="span" aria-live="polite"></output>
      </div>
    </nav>
    <section class="card" aria-labelledby="timeline-title" id="timeline-section">
      <h2 id="timeline-title">Operations by process</h2>
      ${legend()}
      <details class="help">
        <summary>How to move</summary>
        <p>${KEYS}</p>
      </details>
      <div class="frame">
        <canvas
          id="timeline"
          class="chart"
          tabindex="0"
          role="application"
          aria-label="Timeline of operations by process; the selected operation is described below"
          aria-describedby="selected"
        ></canvas>
      </div>
      <aside id="selected" aria-live="polite" aria-label="Selected operation">
        <p class="muted">No operation selected. Click one.</p>
      </aside>
    </section>
    ${chartCard('rate', 'Rate', 'Finished operations per second')}
    ${chartCard('latency', 'Latency', 'By call, on a log scale')}
    ${samples.length === 0 ? html`` : replicaCards()}
    <div id="tooltip" role="tooltip" hidden></div>`;
}

function replicaCards(): Markup {
  return html`${[
    chartCard('leaders', 'Leader and ballot', 'As reported by each replica'),
    chartCard('lag', 'Lag in chosen slots', 'Behind the most advanced replica'),
    chartCard('memory', 'Memory', 'Resident, MiB'),
  ]}`;
}

function chartCard(id: string, title: string, subtitle: string): Markup {
  return html`<section class="card" aria-labelledby="${id}-title">
    <h2 id="${id}-title">${title} <span class="muted">${subtitle}</span></h2>
    <div class="legend" id="${id}-legend"></div>
    <div class="frame">
      <canvas
        id="${id}"
        class="chart"
        tabindex="0"
        role="img"
        aria-label="${title}: ${subtitle}"
      ></canvas>
    </div>
  </section> `;
}

function legend(): Markup {
  const entries: readonly (readonly [string, string])[] = [
    ['ok', 'ok'],
    ['failed', 'failed: had no effect'],
    ['unknown', 'unknown: may still take effect later'],
    ['finding', 'finding of a check'],
    ['fault', 'during a fault'],
  ];
  return html`<ul class="legend">
    ${entries.map(([name, text]) => html`<li><canvas class="swatch" data-swatch="${name}" width="30" height="16" aria-hidden="true"></canvas> ${text}</li>`)}
  </ul>`;
}

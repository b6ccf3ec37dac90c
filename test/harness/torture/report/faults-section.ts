/** Lists all faults by their start times. Each one links to its place in the charts. */
import type { FaultMark } from '../run-record.ts';
import { faultSpans } from './fault-spans.ts';
import { html, type Markup } from './markup.ts';
import type { FaultSpan } from './page/payload.ts';
import { clockText, durationText } from './page/time-text.ts';

export function faultsSection(marks: readonly FaultMark[]): Markup {
  const spans = faultSpans(marks);
  const rows = spans.map((span) => faultRow(span));
  const list =
    spans.length === 0
      ? html`<p class="muted">This run had no faults.</p>`
      : html`<div class="scroll" tabindex="0" role="region" aria-label="list of faults">
          <table class="faults">
            <thead>
              <tr>
                <th scope="col">Start</th>
                <th scope="col">Duration</th>
                <th scope="col">Fault</th>
                <th scope="col">Description</th>
                <th scope="col">Replicas</th>
              </tr>
            </thead>
            <tbody>
              ${rows}
            </tbody>
          </table>
        </div>`;
  return html`<section class="card" aria-labelledby="faults-title" id="faults">
    <h2 id="faults-title">Faults <span class="muted">${spans.length}</span></h2>
    ${list}
  </section>`;
}

function faultRow({ fault, text, replicas, beginUs, endUs }: FaultSpan): Markup {
  const to = endUs ?? '';
  return html`<tr>
    <td class="number">
      <a class="show link" href="#from=${beginUs}&to=${to}">${clockText(beginUs, 1000)}</a>
    </td>
    <td class="number">${lengthText(beginUs, endUs)}</td>
    <td>${fault}</td>
    <td>${text}</td>
    <td>${replicas.join(', ')}</td>
  </tr> `;
}

function lengthText(beginUs: number, endUs: number | null): string {
  if (endUs === null) return 'until the end';
  return endUs === beginUs ? 'momentary' : durationText(endUs - beginUs);
}

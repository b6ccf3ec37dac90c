/**
 * Renders the report of a run as a single HTML file that needs no network. The verdict, the
 * findings and the list of faults are plain HTML. The script of the page draws the charts.
 */
import { createHash } from 'node:crypto';
import type { RunRecord } from '../run-record.ts';
import { chartsSection } from './charts-section.ts';
import { faultsSection } from './faults-section.ts';
import { html, Markup } from './markup.ts';
import { pageScript } from './page-script.ts';
import { pageStyle } from './page-style.ts';
import { writePayload } from './payload-writer.ts';
import { checksSection, factsSection, verdictHeader } from './verdict-section.ts';

/** Tests of the markup pass a `script` of their own, so that they need no build. */
export function renderReport(run: RunRecord, script = pageScript()): string {
  const style = pageStyle();
  const { verdict } = run;
  const title = `${verdict.name}: ${verdict.skipped === null ? verdict.result : 'skipped'}`;
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta name="color-scheme" content="light dark" />
        <meta http-equiv="Content-Security-Policy" content="${policy(script, style)}" />
        <title>${title}</title>
        ${rawElement('<style>', style)}
      </head>
      <body data-result="${verdict.skipped === null ? verdict.result : 'skipped'}">
        ${verdictHeader(run)}
        <main>
          ${checksSection(verdict.checks)} ${factsSection(verdict)} ${chartsSection(run)}
          ${faultsSection(run.faults)}
        </main>
        ${rawElement('<script type="application/gzip" id="payload">', writePayload(run))}
        ${rawElement('<script type="module">', script)}
      </body>
    </html>`.text;
}

/** Inserts the text unchanged, because the policy contains its hash. */
function rawElement(opening: string, text: string): Markup {
  const [, name = ''] = /^<(\w+)/.exec(opening) ?? [];
  return new Markup(`${opening}${text}</${name}>`);
}

/** Allows only the script and the style of the page, so that no text of a run can be executed. */
function policy(script: string, style: string): string {
  return `default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}; base-uri 'none'; form-action 'none'`;
}

function hash(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}

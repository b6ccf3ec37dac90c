/**
 * Renders the report of a run as one HTML file that needs no network: the run's data, and the preact
 * application in `page/` that shows it.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { build } from 'rolldown';
import type { RunRecord, Verdict } from '../run-record.ts';
import { MAX_FINDINGS_SHOWN, resultOf } from './payload.ts';
import { writePayload } from './payload-writer.ts';

const { resolve } = createRequire(import.meta.url);
/** The sources, also if this file runs from `dist`. */
const PAGE = path.join(resolve('synod/package.json'), '../test/harness/torture/report/page');
const STYLES = [resolve('uplot/dist/uPlot.min.css'), path.join(PAGE, 'style.css')];

export async function renderReport(run: RunRecord): Promise<string> {
  const { verdict } = run;
  const script = await bundleScript();
  const style = STYLES.map((file) => readFileSync(file, 'utf8')).join('\n');
  const policy = `default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}; base-uri 'none'; form-action 'none'`;
  return `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="color-scheme" content="light dark" />
    <meta http-equiv="Content-Security-Policy" content="${policy}" />
    <title>${escaped(verdict.name)}: ${resultOf(verdict)}</title>
    <style>${style}</style>
  </head>
  <body>
    <noscript><pre>${escaped(plainVerdict(verdict))}</pre></noscript>
    <script type="application/gzip" id="payload">${writePayload(run)}</script>
    <script type="module">${script}</script>
  </body>
</html>`;
}

async function bundleScript(): Promise<string> {
  const input = path.join(PAGE, 'main.tsx');
  const { output } = await build({
    input,
    platform: 'browser',
    write: false,
    output: { minify: true },
  });
  // An HTML parser would end the script element at these.
  return output[0].code.replaceAll(/<(?=\/script|!--)/gi, String.raw`\x3c`);
}

/** For readers without JavaScript, and for grep. */
function plainVerdict(verdict: Verdict): string {
  return [
    `${verdict.name}: ${resultOf(verdict)}, seed ${verdict.seed}. The charts need JavaScript.`,
    ...(verdict.skipped === null ? [] : [verdict.skipped]),
    ...verdict.checks.flatMap(({ name, result, text, findings }) => [
      `${result} ${name}: ${text}`,
      ...findings.slice(0, MAX_FINDINGS_SHOWN).map((finding) => `    ${finding.text}`),
      ...(findings.length > MAX_FINDINGS_SHOWN ? ['    and more in verdict.json'] : []),
    ]),
  ].join('\n');
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

function hash(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}

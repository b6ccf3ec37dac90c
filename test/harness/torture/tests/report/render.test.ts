/** The file of a report. test/browser/report.test.ts opens it in a browser. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { renderReport } from '../../report/render.ts';
import { evilRun, sampleRun, STALE_READ } from './sample-run.ts';

const sample = sampleRun({ seconds: 12, callsPerSecond: 5, processesPerWorkload: 1 });
const page = await renderReport(sample);
const SCRIPT = /<script type="module">(.*)<\/script>/s;

it('a report with markup in all strings has only its own elements', async () => {
  const evil = await renderReport(evilRun());
  expect(evil).toContain('&lt;/script>&lt;img src=x');
  expect(evil).toContain('&amp;lt;&lt;!--');
  expect(evil).not.toMatch(/<img|<!--/);
  expect(evil.match(/<script/g)).toHaveLength(2);
  expect(evil.match(/<\/script/g)).toHaveLength(2);
});

it('the page allows only its own script and style, and loads nothing', () => {
  const [, script = ''] = SCRIPT.exec(page) ?? [];
  const hash = createHash('sha256').update(script).digest('base64');
  expect(page).toContain(`default-src 'none'; script-src 'sha256-${hash}'; style-src 'sha256-`);
  expect(page.replace(SCRIPT, '')).not.toMatch(/\b(?:src|href)="|https?:|@import|url\(/);
});

it('the verdict and the findings need no JavaScript', () => {
  expect(page).toMatch(/<title>[^<]*: red<\/title>/);
  expect(/<noscript>.*<\/noscript>/s.exec(page)?.[0]).toContain(STALE_READ);
});

it('says why a run was skipped', async () => {
  const verdict = { ...sample.verdict, skipped: 'no namespaces here' };
  const skipped = await renderReport({ ...sample, verdict });
  expect(skipped).toMatch(/<title>[^<]*: skipped<\/title>/);
  expect(skipped).toContain('no namespaces here');
});

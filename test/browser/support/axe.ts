/** axe checks a page against WCAG 2.2 AA and good practice. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import { z } from 'zod';

const SOURCE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const TAGS = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];

const foundSchema = z.array(
  z.object({ id: z.string(), help: z.string(), places: z.array(z.string()) }),
);

/** One line for each finding, with the elements that it is about. */
export async function axeFaults(page: Page): Promise<readonly string[]> {
  // The policy of the page forbids a script element, but not the debugger.
  if (await page.evaluate(`typeof axe === 'undefined'`)) await page.evaluate(SOURCE);
  const found = await page.evaluate(`axe
    .run(document, { runOnly: ${JSON.stringify(TAGS)}, resultTypes: ['violations'] })
    .then(({ violations }) => violations.map(({ id, help, nodes }) => (
      { id, help, places: nodes.map(({ html, failureSummary }) => html + ' ' + failureSummary) }
    )))`);
  return foundSchema
    .parse(found)
    .map(({ help, id, places }) => `axe: ${id}: ${help}: ${places.join(' | ')}`);
}

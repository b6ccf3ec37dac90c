/** What a reader does on the page of a scenario. */
import type { Locator, Page } from 'playwright-core';

export function button(within: Page | Locator, name: string): Locator {
  return within.getByRole('button', { name, exact: true });
}

/** Opens a panel under "Your turn". */
export async function panel(tab: Page, name: string): Promise<Locator> {
  await button(tab, name).click();
  return tab.getByRole('group', { name, exact: true });
}

/** Presses the button `verb` of a message or a process. */
export async function action(tab: Page, verb: string, subject: string): Promise<void> {
  const opened = await panel(tab, subject.includes('→') ? 'Messages' : 'Processes');
  await button(opened.getByRole('group', { name: subject }), verb).click();
}

/** Steps with the arrow key for as long as there is a next step. */
export async function stepToEnd(tab: Page): Promise<void> {
  const next = tab.locator('.course-controls button', { hasText: 'Next' });
  await next.focus();
  while ((await next.getAttribute('aria-disabled')) !== 'true')
    await tab.keyboard.press('ArrowRight');
}

/** The events so far, as a screen reader says them. */
export function events(tab: Page): Promise<string[]> {
  return tab.locator('.lanes-events button').allTextContents();
}

export function textOf(tab: Page, part: 'verdict' | 'count' | 'why' | 'exercise'): Promise<string> {
  return tab.locator(`.course-${part}`).innerText();
}

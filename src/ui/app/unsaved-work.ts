/**
 * The guard for work that would be lost. A screen declares what it holds:
 *
 *     useUnsavedWork(secret === undefined ? undefined : 'The secret is shown only once.');
 *
 * A link, Back or Forward then opens the dialog of `discard-dialog.tsx`, and the browser asks
 * before it reloads or closes the tab. A button that discards work asks with `askToDiscard`.
 */
import { signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { onSessionEnd } from './session.ts';

export interface DiscardQuestion {
  /** Says what would be lost, in whole sentences. */
  readonly warning: string;
  /** The dialog's title and the label of its confirming button. By default, they are about leaving. */
  readonly action?: string;
  readonly onDiscard: () => void;
  readonly onKeep?: () => void;
}

/** The question that the user has yet to answer. */
export const discardQuestion = signal<DiscardQuestion>();

onSessionEnd(() => (discardQuestion.value = undefined));

interface Work {
  /** Absent if the work survives navigation within the web UI. */
  readonly warning?: string;
}

const held = new Set<Work>();

export function askToDiscard(question: DiscardQuestion): void {
  discardQuestion.value = question;
}

/** Guards a component's work while it is mounted and `warning` says what would be lost. */
export function useUnsavedWork(warning: string | undefined): void {
  useLayoutEffect(() => (warning === undefined ? undefined : hold({ warning })), [warning]);
}

/** Guards work that is lost only with the page, until the returned function is called. */
export function holdInPage(): () => void {
  return hold({});
}

function hold(work: Work): () => void {
  held.add(work);
  return () => void held.delete(work);
}

export function hasUnsavedWork(): boolean {
  return held.size > 0;
}

/** What leaving the screen would lose, or `undefined` if nothing. */
export function leavingWarning(): string | undefined {
  return [...held].flatMap(({ warning }) => warning ?? []).join(' ') || undefined;
}

addEventListener('beforeunload', (event) => {
  if (hasUnsavedWork()) event.preventDefault();
});

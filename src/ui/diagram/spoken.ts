/** Joins the parts of an event into one sentence for screen readers. A part may be a sentence. */
export function spokenSentence(parts: readonly (string | undefined)[]): string {
  return `${parts.flatMap((part) => part?.replace(/[.。]$/, '') ?? []).join(', ')}. `;
}

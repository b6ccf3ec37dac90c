/** The default limits of the history. Writes can be undone for a day, if that fits in the size. */
export const UNDO_HISTORY = {
  timing: { historyMs: 86_400_000 },
  limits: { historyRevisions: 1_000_000_000 },
} as const;

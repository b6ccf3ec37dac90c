/** The settings that `synod init` and `synod dev` write, so that a mistake can be undone for a day. */
export const UNDO_HISTORY = {
  timing: { historyMs: 86_400_000 },
  limits: { historyRevisions: 1_000_000_000 },
} as const;

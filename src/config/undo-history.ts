/** History retention set by `synod init` and `synod dev`, so writes can be undone for a day. */
export const UNDO_HISTORY = {
  timing: { historyMs: 86_400_000 },
  limits: { historyRevisions: 1_000_000_000 },
} as const;

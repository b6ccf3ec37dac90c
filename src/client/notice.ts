/** The codes of warnings, reasons and refusals, which docs/guide/codes.md lists. */

/** A warning, a reason or a refusal. */
export interface Notice {
  /** Stable across versions, which may add new ones. */
  readonly code: string;
  readonly values: Readonly<Record<string, unknown>>;
  /** The same in English, which may change. */
  readonly text: string;
}

export function isNotice(json: unknown): json is Notice {
  if (typeof json !== 'object' || json === null) return false;
  return 'code' in json && 'values' in json && 'text' in json;
}

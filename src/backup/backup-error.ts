/** Why a backup cannot be taken, found or restored. The CLI adds exit statuses and advice. */

export type BackupProblem =
  /** The download broke off, or the writer was stopped early. Another attempt may succeed. */
  | 'interrupted'
  | 'other-cluster'
  | 'other-history'
  | 'other-recipients'
  | 'unfit-recipients'
  | 'needs-identity'
  | 'bad-manifest'
  | 'no-source'
  | 'data-directory'
  | 'several-sources'
  | 'only-one-moment'
  | 'not-restorable'
  | 'ambiguous-time'
  | 'no-scratch-space';

export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly problem: BackupProblem;
  readonly hints: readonly string[];
  /** Revisions that can be restored instead, each with a description. */
  readonly instead: readonly { readonly revision: number; readonly text: string }[];

  constructor(
    problem: BackupProblem,
    message: string,
    { hints = [], instead = [] }: Partial<Pick<BackupError, 'hints' | 'instead'>> = {},
  ) {
    super(message);
    this.problem = problem;
    this.hints = hints;
    this.instead = instead;
  }
}

/** One line of the audit: who changed what, and when. It never contains a value or a token. */
export interface AuditEntry {
  /** Tells these lines from others in the same log. */
  readonly audit: true;
  /** ISO 8601, in UTC. */
  readonly at: string;
  /** The name of the token; `null` if the request had no valid one. */
  readonly token: string | null;
  readonly requestId: string;
  /** The address that the request came from. */
  readonly client: string | null;
  /** The id of the operation, as in `/openapi.json`, such as `putKey`; `null` for no known path. */
  readonly operation: string | null;
  /**
   * The keys, prefixes (`user/*`), ranges (`a..c`), locks, leases, members or tokens that it was
   * about. For a compaction it is the revision.
   */
  readonly on: readonly string[];
  readonly outcome: 'done' | 'refused' | 'unknown';
  readonly status: number;
  /** For a change of the store: its revision afterwards. */
  readonly revision?: number;
  /** The answer was the stored one of an earlier attempt, which made the change. */
  readonly replayed?: true;
  /** How many refusals of the same token before this one have no line, because there were too many. */
  readonly omitted?: number;
}

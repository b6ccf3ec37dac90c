/** Why a replica's role or leader changes: each stable code, with its text. */
export const ROLE_CAUSES = {
  leader_heard: 'heard a leader',
  leader_silent: 'the leader is silent',
  leader_disconnected: 'the leader closed its connection',
  campaign_started: 'campaigns',
  campaign_won: 'a quorum promised',
  campaign_unwanted: 'no quorum would promise',
  campaign_timed_out: 'the campaign found no quorum',
  overtaken: 'ballot {ballot}',
  higher_promise: 'a higher ballot was promised',
  snapshot_needed: 'it needs a snapshot',
  own_disk_silent: 'its disk does not answer',
  quorum_lost: 'it reaches no quorum',
  votes_forgotten: 'it may have forgotten votes',
  handover_failed: 'its successor did not take over',
  epoch_began: 'epoch {epoch} begins',
} as const;

export interface RoleCause {
  readonly code: keyof typeof ROLE_CAUSES;
  readonly values: Readonly<Record<string, string | number>>;
  readonly text: string;
}

export function roleCause(code: RoleCause['code'], values: RoleCause['values'] = {}): RoleCause {
  const text = ROLE_CAUSES[code].replace(/\{(\w+)\}/, (_, name: string) => String(values[name]));
  return { code, values, text };
}

/** How a peer can violate the protocol: each stable code, with its text. */
import type { ReplicaId } from './ballot.ts';

export const ALARMS = {
  other_history: 'has another history at slot {slot}; was a disk reset to an old copy?',
  foreign_ballot: 'used the ballot of another replica',
  ballot_too_high: 'ballot round {round} is too far ahead',
  invalid_accept: 'sent an invalid accept: {detail}',
} as const;

type Code = keyof typeof ALARMS;
type Values = Readonly<Record<string, string | number>>;

export interface Alarm {
  readonly type: 'alarm';
  readonly from: ReplicaId;
  readonly reason: string;
  readonly reasonCode: { readonly code: Code; readonly values: Values; readonly text: string };
}

export function alarm(from: ReplicaId, code: Code, values: Values = {}): Alarm {
  const text = ALARMS[code].replace(/\{(\w+)\}/, (_, name: string) => String(values[name]));
  return { type: 'alarm', from, reason: text, reasonCode: { code, values, text } };
}

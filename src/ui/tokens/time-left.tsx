/** When a token expires, and how long its old secret is still valid. */
import type { JSX } from 'preact';
import { durationMs } from '../../client/duration.ts';
import type { ListedToken } from '../../client/routes/auth.ts';
import { texts } from '../app/language.ts';
import { durationText } from '../kit/clock.ts';

const TEXT = texts(
  { never: 'never expires', expired: 'expired', old: (time: string) => `old secret: ${time}` },
  { never: '永不过期', expired: '已过期', old: (time) => `旧密钥剩余 ${time}` },
);

export function TimeLeft({ token }: { readonly token: ListedToken }): JSX.Element {
  const { expired, overlapRemaining, remaining } = token;
  const text = TEXT.value;
  const left = remaining === undefined ? text.never : durationText(durationMs(remaining));
  return (
    <div>
      {expired === true ? <span class="badge bad">{text.expired}</span> : left}
      {overlapRemaining !== undefined && (
        <p class="fine">{text.old(durationText(durationMs(overlapRemaining)))}</p>
      )}
    </div>
  );
}

export function isCountingDown({ expired, overlapRemaining, remaining }: ListedToken): boolean {
  return overlapRemaining !== undefined || (remaining !== undefined && expired !== true);
}

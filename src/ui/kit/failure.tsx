/** Shows an error with advice, and offers to change the token after a 401 or 403. */
import type { JSX } from 'preact';
import { SynodError } from '../../client/errors.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { question, rights } from './access.ts';
import { explain } from './explain.ts';
import { RuleList } from './rule-list.tsx';

const TEXT = texts(
  {
    retry: 'Try again',
    quotas: 'Show the quotas',
    token: 'Enter a token',
    other: 'Use another token',
    may: (name: string) => `The token “${name}” may:`,
  },
  {
    retry: '重试',
    quotas: '查看配额',
    token: '输入令牌',
    other: '更换令牌',
    may: (name: string) => `令牌“${name}”的权限：`,
  },
);

interface FailureProps {
  readonly error: unknown;
  readonly onRetry?: () => void;
}

export function Failure({ error, onRetry }: FailureProps): JSX.Element {
  const { advice, detail, what } = explain(error);
  const status = error instanceof SynodError ? error.status : undefined;
  return (
    <div class="notice bad" role="alert">
      <p>
        {what} {advice}
      </p>
      {detail !== undefined && (
        <p class="fine" lang="en">
          {detail}
        </p>
      )}
      {onRetry !== undefined && error instanceof SynodError && error.retryable && (
        <button type="button" onClick={onRetry}>
          {TEXT.value.retry}
        </button>
      )}
      {error instanceof SynodError && error.code === 'quota_exceeded' && (
        <a href={linkTo(['quotas'])}>{TEXT.value.quotas}</a>
      )}
      {status === 403 && <PresentRights />}
      {(status === 401 || status === 403) && (
        <button type="button" onClick={() => (question.value = 'change')}>
          {status === 401 ? TEXT.value.token : TEXT.value.other}
        </button>
      )}
    </div>
  );
}

function PresentRights(): JSX.Element | null {
  const present = rights.value;
  if (present?.name === undefined) return null;
  return (
    <>
      <p>{TEXT.value.may(present.name)}</p>
      <RuleList rules={present.rules} />
    </>
  );
}

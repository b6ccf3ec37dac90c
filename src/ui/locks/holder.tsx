/** Names a client of a lock: by its token, process and published value, if any, and its lease. */
import type { JSX } from 'preact';
import type { LockClaim } from '../../client/authorship.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { visibleText } from '../keys/excerpt.ts';
import { AuthorFacts, Fact } from '../keys/revision-facts.tsx';
import { may } from '../kit/access.ts';

const TEXT = texts(
  { lease: 'Lease', token: 'Token', process: 'Process' },
  { lease: '租约', token: '令牌', process: '进程' },
);

interface HolderProps extends LockClaim {
  readonly lease: string;
  readonly value?: string | undefined;
}

export function Holder({ author, lease, process, value = '' }: HolderProps): JSX.Element {
  const text = TEXT.value;
  const name = `${text.lease} ${lease}`;
  return (
    <span class="locks-holder">
      {author && <AuthorFacts author={author} label={text.token} />}
      {process !== undefined && <Fact label={text.process} value={process} />}
      {may({ allow: 'read', part: 'leases' }) ? (
        <a href={linkTo(['locks'], { lease })}>{name}</a>
      ) : (
        name
      )}
      {value !== '' && <bdi class="mono">{visibleText(value)}</bdi>}
    </span>
  );
}

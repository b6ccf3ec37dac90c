/** Names a client of a lock by its lease, and by the value that it has published, if any. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { may } from '../kit/access.ts';

const TEXT = texts({ lease: 'Lease' }, { lease: '租约' });

interface HolderProps {
  readonly lease: string;
  readonly value: string | undefined;
}

export function Holder({ lease, value = '' }: HolderProps): JSX.Element {
  const name = `${TEXT.value.lease} ${lease}`;
  return (
    <span class="locks-holder">
      {may({ allow: 'read', part: 'leases' }) ? (
        <a href={linkTo(['locks'], { lease })}>{name}</a>
      ) : (
        name
      )}
      {value !== '' && <span class="mono">{value}</span>}
    </span>
  );
}

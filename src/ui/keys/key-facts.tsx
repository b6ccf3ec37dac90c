/** Shows a key's metadata: content type, revisions, version, TTL and lease. */
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Item } from '../../client/item.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { durationText, nowMs } from '../kit/clock.ts';

const TEXT = texts(
  {
    type: 'Content type',
    revision: 'Revision',
    created: 'Created in revision',
    version: 'Version',
    ttl: 'Time to live',
    stays: 'does not expire',
    lease: 'Lease',
  },
  {
    type: '内容类型',
    revision: '修订号',
    created: '创建修订号',
    version: '版本号',
    ttl: '存活时间',
    stays: '永不过期',
    lease: '租约',
  },
);

interface KeyFactsProps {
  readonly item: Item;
  readonly readAtMs: number;
  /** Called every second once the TTL has elapsed, to check if the key expired or was renewed. */
  readonly onExpiry: () => void;
}

export function KeyFacts({ item, onExpiry, readAtMs }: KeyFactsProps): JSX.Element {
  const text = TEXT.value;
  const { contentType, createRevision, lease, revision, ttlMs, version } = item;
  const atMs = nowMs.value;
  const leftMs = ttlMs === undefined ? undefined : ttlMs - Math.max(0, atMs - readAtMs);
  useEffect(() => {
    if (leftMs !== undefined && leftMs <= 0) onExpiry();
  }, [atMs]);
  return (
    <dl class="facts card">
      <dt>{text.type}</dt>
      <dd>{contentType}</dd>
      <dt>{text.revision}</dt>
      <dd>{revision}</dd>
      <dt>{text.created}</dt>
      <dd>{createRevision}</dd>
      <dt>{text.version}</dt>
      <dd>{version}</dd>
      <dt>{text.ttl}</dt>
      <dd>{leftMs === undefined ? text.stays : durationText(leftMs)}</dd>
      {lease !== undefined && (
        <>
          <dt>{text.lease}</dt>
          <dd>
            <a href={linkTo(['locks'], { lease })}>{lease}</a>
          </dd>
        </>
      )}
    </dl>
  );
}

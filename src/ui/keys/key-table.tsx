/** The table of a folder's keys and subfolders. */
import type { JSX } from 'preact';
import { Item } from '../../client/item.ts';
import type { PreviewJson } from '../../client/routes/kv.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { durationText, nowMs } from '../kit/clock.ts';
import { sizeText } from '../../runtime/size-text.ts';
import { type CountOf, keysText } from './folder-counts.ts';
import { Time } from './history-times.tsx';
import { linkToKey, linkToPrefix, shortName } from './key-links.tsx';
import { byteString, keyText } from './key-name.ts';
import type { Entry, Search } from './key-search.ts';
import { partPattern } from './part-pattern.ts';
import { previewOf } from './value-text.ts';

const TEXT = texts(
  {
    name: 'Name',
    value: 'Value',
    size: 'Size',
    ttl: 'Time to live',
    shortTtl: 'TTL',
    changed: 'Changed',
    folder: 'folder',
    uncounted: 'folder, not counted',
    empty: 'empty',
    lease: 'lease',
    revision: (revision: number) => `revision ${revision}`,
    undated: 'The history does not have the time of this revision.',
  },
  {
    name: '名称',
    value: '值',
    size: '大小',
    ttl: '存活时间',
    shortTtl: '剩余',
    changed: '修改时间',
    folder: '目录',
    uncounted: '目录，未统计',
    empty: '空值',
    lease: '租约',
    revision: (revision: number) => `修订号 ${revision}`,
    undated: '历史记录中没有该修订的时间。',
  },
);

interface KeyTableProps {
  readonly entries: readonly Entry[];
  readonly search: Search;
  readonly countOf: CountOf;
  /** When the TTLs were read. If absent, they do not count down, since renewals would be missed. */
  readonly readAtMs: number | undefined;
}

export function KeyTable({ countOf, entries, readAtMs, search }: KeyTableProps): JSX.Element {
  const text = TEXT.value;
  const { part, prefix } = search;
  return (
    <table class="keys-table keys-list">
      <thead>
        <tr>
          <th scope="col">{text.name}</th>
          <th scope="col">{text.value}</th>
          <th scope="col" class="number">
            {text.size}
          </th>
          <th scope="col" class="number">
            {text.ttl}
          </th>
          <th scope="col" class="number">
            {text.changed}
          </th>
        </tr>
      </thead>
      <tbody>
        {entries.map(({ isFolder, key, preview }) => (
          <tr key={byteString(key)} class={isFolder ? 'keys-subfolder' : undefined}>
            <th scope="row">
              <a href={isFolder ? linkToPrefix(key) : linkToKey(key)}>
                <span class="mono">
                  {part === '' ? shortName(key, prefix) : marked(keyText(key), part)}
                </span>
              </a>
            </th>
            {preview === undefined ? (
              <td colSpan={4}>{isFolder && <span class="badge">{badgeOf(countOf(key))}</span>}</td>
            ) : (
              <Cells preview={preview} readAtMs={readAtMs} />
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface CellsProps extends Pick<KeyTableProps, 'readAtMs'> {
  readonly preview: PreviewJson;
}

function Cells({ preview, readAtMs }: CellsProps): JSX.Element {
  const text = TEXT.value;
  const { lease, revision, size, time } = preview;
  const { bytes, ttlMs } = new Item({ ...preview });
  const passedMs = ttlMs === undefined || readAtMs === undefined ? 0 : nowMs.value - readAtMs;
  return (
    <>
      <td class="keys-preview">
        {size === 0 ? <i class="dim">{text.empty}</i> : <samp>{previewOf(bytes, size)}</samp>}
      </td>
      <td class="number">{sizeText(size)}</td>
      <td class="number">
        {lease !== undefined && (
          <a class="badge" href={linkTo(['locks'], { lease })}>
            {text.lease}
          </a>
        )}
        {ttlMs !== undefined && (
          <span data-label={text.shortTtl}> {durationText(ttlMs - Math.max(0, passedMs))}</span>
        )}
      </td>
      <td class="number">
        {time === undefined ? (
          <span title={text.undated}>{text.revision(revision)}</span>
        ) : (
          <Time iso={time} />
        )}
      </td>
    </>
  );
}

function badgeOf(count: ReturnType<CountOf>): string {
  if (count === undefined) return TEXT.value.folder;
  return count === null ? TEXT.value.uncounted : keysText(count);
}

/** Highlights the matches in a key's whole name, because they may include its folder. */
function marked(name: string, part: string): readonly (string | JSX.Element)[] {
  const pieces = name.split(partPattern(part));
  return pieces.map((piece, at) => (at % 2 === 0 ? piece : <mark key={at}>{piece}</mark>));
}

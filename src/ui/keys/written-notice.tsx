/** Confirms that a key was saved or deleted, and links to the trace of that write. */
import type { JSX } from 'preact';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { may } from '../kit/access.ts';
import { READ_CLUSTER } from '../kit/screen.tsx';
import { linkToTrace } from '../log/trace-link.ts';
import { linkToKey } from './key-links.tsx';
import { keyText } from './key-name.ts';
import type { WriteResult } from './key-writes.ts';

const TEXT = texts(
  {
    saved: (revision: number) => `was saved in revision ${revision}.`,
    deleted: (revision: number) => `was deleted in revision ${revision}.`,
    lanes: 'See how the replicas agreed on it',
  },
  {
    saved: (revision: number) => `已保存，修订号为 ${revision}。`,
    deleted: (revision: number) => `已删除，修订号为 ${revision}。`,
    lanes: '查看这次写入的共识过程',
  },
);

export interface Written {
  readonly type: 'saved' | 'deleted';
  readonly name: Key;
  readonly result: WriteResult;
}

export function WrittenNotice({ written }: { readonly written: Written }): JSX.Element {
  const { name, result, type } = written;
  const { revision, trace } = result;
  return (
    <Outcome>
      <a class="mono" href={linkToKey(name)}>
        {keyText(name)}
      </a>{' '}
      {TEXT.value[type](revision)}{' '}
      {trace && may(READ_CLUSTER) && <a href={linkToTrace(trace)}>{TEXT.value.lanes}</a>}
    </Outcome>
  );
}

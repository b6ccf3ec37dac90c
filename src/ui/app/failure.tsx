/** Stands for a view that could not be loaded or drawn. */
import type { JSX } from 'preact';
import { texts } from './language.ts';
import { Notice } from './notice.tsx';

const TEXT = texts(
  {
    load: 'This view could not be loaded',
    loadHow: 'The replica does not answer, or it now runs another version. Reload the page.',
    draw: 'This view has failed',
    drawHow:
      'That is a bug in the web UI. The cluster is not affected. Reload, or open another view.',
    reload: 'Reload',
  },
  {
    load: '无法加载此视图',
    loadHow: '副本没有响应，或者已换成另一个版本。请重新加载页面。',
    draw: '此视图出错了',
    drawHow: '这是 Web UI 自身的错误，集群不受影响。请重新加载，或打开其他视图。',
    reload: '重新加载',
  },
);

interface FailureProps {
  readonly what: 'load' | 'draw';
  readonly error: unknown;
}

export function Failure({ error, what }: FailureProps): JSX.Element {
  const { draw, drawHow, load, loadHow, reload } = TEXT.value;
  return (
    <>
      <h1>{what === 'load' ? load : draw}</h1>
      <Notice tone="bad">
        <p>{what === 'load' ? loadHow : drawHow}</p>
        <p>
          <code>{String(error)}</code>
        </p>
        <button type="button" onClick={() => location.reload()}>
          {reload}
        </button>
      </Notice>
    </>
  );
}

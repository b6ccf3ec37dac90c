/** The fallback for a view that failed to load or render. */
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
    load: '页面加载失败',
    loadHow: '副本无响应，或其版本已变更。请刷新页面。',
    draw: '页面出错',
    drawHow: 'Web UI 内部出错，集群不受影响。请刷新，或切换到其他页面。',
    reload: '刷新页面',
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

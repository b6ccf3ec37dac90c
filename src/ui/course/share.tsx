/** Shares a run as a link, a standalone HTML file, or an SVG image. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import type { Drawing } from '../diagram/drawing.ts';
import { svgFile } from '../diagram/svg-file.tsx';

const TEXT = texts(
  {
    share: 'Share',
    link: 'Link to this step',
    copy: 'Copy the link',
    html: 'Download as HTML',
    svg: 'Download as SVG',
    linkHint: 'The link holds what you did, and works for those who can open this address.',
    localHint: 'This link points to your own computer. To other people, send the HTML file.',
    filesHint:
      'The HTML file holds what you did and the whole course, and needs no network. The SVG is the drawing at this step.',
    copied: 'The link is copied.',
    notCopied: 'The browser does not allow copying here. Select the link and copy it yourself.',
    notFetched: 'The replica did not send the file. Check that it is running, and try again.',
  },
  {
    share: '分享',
    link: '指向这一步的链接',
    copy: '复制链接',
    html: '下载 HTML',
    svg: '下载 SVG',
    linkHint: '链接包含你的操作，能访问这个地址的人都能打开。',
    localHint: '这个链接指向你自己的电脑。要分享给别人，请发送 HTML 文件。',
    filesHint: 'HTML 文件包含你的操作和整个课程，无需联网。SVG 是这一步的图。',
    copied: '链接已复制。',
    notCopied: '浏览器不允许在这里复制。请选中链接，手动复制。',
    notFetched: '没能从副本取得文件。请确认它正在运行，然后重试。',
  },
);

/** Lifetime of the blob URL. Some browsers read it only after the user has picked a folder. */
const KEEP_DOWNLOAD_MS = 60_000;
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;

export interface Shared {
  /** Part of the names of the files. */
  readonly name: string;
  readonly title: string;
  /** The route that opens the run at this moment. */
  readonly link: string;
  readonly drawing: Drawing;
}

/** `stop` halts the playback, and returns the run as it stands. */
export function Share({ stop }: { readonly stop: () => Shared }): JSX.Element {
  const shared = useSignal<Shared>();
  return (
    <div>
      <button type="button" onClick={() => (shared.value = stop())}>
        {TEXT.value.share}
      </button>
      {shared.value !== undefined && (
        <Dialog title={TEXT.value.share} onClose={() => (shared.value = undefined)}>
          <Ways {...shared.value} />
        </Dialog>
      )}
    </div>
  );
}

function Ways({ drawing, link, name, title }: Shared): JSX.Element {
  const words = TEXT.value;
  const outcome = useSignal<{ readonly tone: 'good' | 'bad'; readonly text: string }>();
  const { hostname, href, protocol } = new URL(link, location.href);
  const isLocal = !protocol.startsWith('http') || LOOPBACK.test(hostname);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(href);
      outcome.value = { tone: 'good', text: words.copied };
    } catch {
      outcome.value = { tone: 'bad', text: words.notCopied };
    }
  };
  const saveHtml = async (): Promise<void> => {
    outcome.value = undefined;
    try {
      download(`paxos-${name}.html`, 'text/html', await htmlFile(link));
    } catch (error) {
      outcome.value = { tone: 'bad', text: `${words.notFetched} (${String(error)})` };
    }
  };
  const saveSvg = (): void =>
    download(`paxos-${name}.svg`, 'image/svg+xml', svgFile(drawing, title));
  const asLink = (
    <>
      <label class="field">
        {words.link}
        <input readOnly value={href} onFocus={({ currentTarget }) => currentTarget.select()} />
      </label>
      <div class="row">
        <button type="button" class={isLocal ? '' : 'primary'} onClick={() => void copy()}>
          {words.copy}
        </button>
      </div>
      <p class="hint">{isLocal ? words.localHint : words.linkHint}</p>
    </>
  );
  return (
    <div class="stack">
      {!isLocal && asLink}
      <div class="row">
        <button type="button" class={isLocal ? 'primary' : ''} onClick={() => void saveHtml()}>
          {words.html}
        </button>
        <button type="button" onClick={saveSvg}>
          {words.svg}
        </button>
      </div>
      <p class="hint">{words.filesHint}</p>
      {isLocal && asLink}
      {outcome.value !== undefined && (
        <Notice tone={outcome.value.tone}>{outcome.value.text}</Notice>
      )}
    </div>
  );
}

function download(name: string, type: string, text: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), KEEP_DOWNLOAD_MS);
}

const FETCH_TIMEOUT_MS = 10_000;

/** Builds the standalone HTML file. `link` is safe in a script, because `linkTo` escaped it. */
async function htmlFile(link: string): Promise<string> {
  const start = `if (location.hash === '') history.replaceState(null, '', ${JSON.stringify(link)});`;
  const isOneFile = document.querySelector('script[type="module"]:not([src])') !== null;
  const html = isOneFile ? ownFile() : await servedFile();
  return html.replace('<title>', () => `<script id="story">${start}</script><title>`);
}

/** Serializes the current document, because a `file://` page may not fetch its own file. */
function ownFile(): string {
  const copy = document.importNode(document.documentElement, true);
  copy.querySelector('#page')?.replaceChildren();
  copy.querySelector('#story')?.remove();
  return `<!doctype html>\n${copy.outerHTML}`;
}

async function servedFile(): Promise<string> {
  const response = await fetch('learn.html', { signal: AbortSignal.timeout(FETCH_TIMEOUT_MS) });
  if (!response.ok) throw new Error(`learn.html: HTTP ${response.status}`);
  return response.text();
}

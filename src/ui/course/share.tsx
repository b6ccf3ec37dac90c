/** Shares a run as a link, a standalone HTML file, or an SVG image. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { Dialog } from '../app/dialog.tsx';
import { language, texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { svgFile } from '../diagram/svg-file.tsx';
import type { Player } from './player.ts';
import { drawingOf } from './scene-drawing.ts';
import { storyLink } from './story-link.ts';

const TEXT = texts(
  {
    share: 'Share',
    link: 'Link to this step',
    copy: 'Copy the link',
    html: 'Download as HTML',
    svg: 'Download as SVG',
    hint: 'The link holds everything that you did in this branch, and works for those who can open this address. The HTML file holds the same and the whole course, and needs no network. The SVG is the drawing up to this step.',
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
    hint: '链接包含你在这个分支里的全部操作，能访问这个地址的人都能打开。HTML 文件还带有整个课程，无需联网。SVG 是画到这一步为止的图。',
    copied: '链接已复制。',
    notCopied: '浏览器不允许在这里复制。请选中链接，手动复制。',
    notFetched: '没能从副本取得文件。请确认它正在运行，然后重试。',
  },
);

/** Lifetime of the blob URL. Some browsers read it only after the user has picked a folder. */
const KEEP_DOWNLOAD_MS = 60_000;

export function Share({ player }: { readonly player: Player }): JSX.Element {
  const isOpen = useSignal(false);
  const open = (): void => {
    player.isPlaying.value = false;
    isOpen.value = true;
  };
  return (
    <div>
      <button type="button" onClick={open}>
        {TEXT.value.share}
      </button>
      {isOpen.value && (
        <Dialog
          title={TEXT.value.share}
          onClose={() => {
            isOpen.value = false;
          }}
        >
          <Ways player={player} />
        </Dialog>
      )}
    </div>
  );
}

function Ways({ player: { scenario, scene, timeline } }: { readonly player: Player }): JSX.Element {
  const words = TEXT.value;
  const outcome = useSignal<{ readonly tone: 'good' | 'bad'; readonly text: string }>();
  const link = storyLink(scenario, timeline.value);
  const { href } = new URL(link, location.href);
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
      download(`paxos-${scenario.name}.html`, 'text/html', await htmlFile(link));
    } catch (error) {
      outcome.value = { tone: 'bad', text: `${words.notFetched} (${String(error)})` };
    }
  };
  const saveSvg = (): void => {
    const picture = svgFile(drawingOf(scene.value), scenario.title[language.value]);
    download(`paxos-${scenario.name}.svg`, 'image/svg+xml', picture);
  };
  return (
    <div class="stack">
      <label class="field">
        {words.link}
        <input readOnly value={href} onFocus={({ currentTarget }) => currentTarget.select()} />
      </label>
      <div class="row">
        <button type="button" class="primary" onClick={() => void copy()}>
          {words.copy}
        </button>
        <button type="button" onClick={() => void saveHtml()}>
          {words.html}
        </button>
        <button type="button" onClick={saveSvg}>
          {words.svg}
        </button>
      </div>
      <p class="hint">{words.hint}</p>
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

/** Downloads the keys under a prefix, all at one revision, as NDJSON like `synod export`. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { pagesOf } from '../../client/listing.ts';
import type { Key } from '../../client/names.ts';
import { ifPartial } from '../../client/readable-part.ts';
import { KV } from '../../client/routes/kv.ts';
import { download } from '../app/download.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { client } from '../kit/connection.ts';
import { cliCommand } from '../kit/cli-commands.ts';
import { UiError } from '../kit/explain.ts';
import { Failure } from '../kit/failure.tsx';
import { sizeText } from '../../runtime/size-text.ts';
import { keysText } from './folder-counts.ts';
import { keyText } from './key-name.ts';
import { readOptions } from './quorum.tsx';

const TEXT = texts(
  {
    running: (keys: string) => `Exporting: ${keys} so far.`,
    stop: 'Stop',
    done: (keys: string, revision: number) =>
      `Exported ${keys}, as of revision ${revision}. To import the file:`,
    failed: 'No file was saved.',
    partial:
      'Your token may read only a part of this folder. Export a folder that it may read in full.',
    tooLarge: (size: string) => `The web UI exports up to ${size}. For more, use synod export.`,
  },
  {
    running: (keys: string) => `正在导出，已读取 ${keys}。`,
    stop: '停止',
    done: (keys: string, revision: number) => `已导出 ${keys}（修订号 ${revision}）。导入命令：`,
    failed: '导出失败，未生成文件。',
    partial: '当前令牌只能读取该目录的一部分，请改为导出可完整读取的目录。',
    tooLarge: (size: string) => `Web UI 最多导出 ${size}，更多数据请使用 synod export。`,
  },
);

/** Maximum export size, because the browser buffers the whole file. */
const EXPORT_BYTES = 268_435_456;
const NAME_CHARACTERS = 100;

type Progress =
  | { readonly type: 'running'; readonly keys: number }
  | { readonly type: 'done'; readonly keys: number; readonly revision: number }
  | { readonly type: 'failed'; readonly error: unknown };

interface FolderExportProps {
  readonly prefix: Key;
  readonly onStop: () => void;
}

function refusePart(): never {
  throw new UiError(TEXT.value.partial);
}

/** Starts the export on mount, and cancels it on unmount. */
export function FolderExport({ onStop, prefix }: FolderExportProps): JSX.Element {
  const text = TEXT.value;
  const progress = useSignal<Progress>({ type: 'running', keys: 0 });
  const words = keyText(prefix)
    .slice(0, NAME_CHARACTERS)
    .match(/[\p{L}\p{N}_]+/gu);
  const file = `${words?.join('-') ?? 'keys'}.ndjson`;

  async function run(signal: AbortSignal): Promise<void> {
    const { consistency = 'linearizable' } = readOptions(signal);
    const parts: Blob[] = [];
    let [keys, bytes, revision] = [0, 0, 0];
    for await (const page of pagesOf((cursor) =>
      client.send(ifPartial(KV.range({ prefix }, { consistency, cursor, signal }), refusePart)),
    )) {
      const part = new Blob(page.items.map((item) => `${JSON.stringify(item)}\n`));
      parts.push(part);
      [keys, bytes, revision] = [keys + page.items.length, bytes + part.size, page.revision];
      if (bytes > EXPORT_BYTES) throw new UiError(text.tooLarge(sizeText(EXPORT_BYTES)));
      progress.value = { type: 'running', keys };
    }
    download(file, parts);
    progress.value = { type: 'done', keys, revision };
  }

  useEffect(() => {
    const ending = new AbortController();
    run(ending.signal).catch((error: unknown) => (progress.value = { type: 'failed', error }));
    return () => ending.abort();
  }, []);

  const now = progress.value;
  if (now.type === 'failed') {
    return (
      <>
        <p class="keys-tight">{text.failed}</p>
        <Failure error={now.error} />
      </>
    );
  }
  if (now.type === 'done') {
    return (
      <Notice tone="good">
        {text.done(keysText(now.keys), now.revision)} <code>{cliCommand('import', file)}</code>
      </Notice>
    );
  }
  return (
    <div class="notice info row">
      <p>{text.running(keysText(now.keys))}</p>
      <button type="button" class="small" onClick={onStop}>
        {text.stop}
      </button>
    </div>
  );
}

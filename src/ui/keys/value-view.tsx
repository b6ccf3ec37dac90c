/** A read-only view of a value as formatted JSON, text or hex. Long text and hex are truncated. */
import type { Extension } from '@codemirror/state';
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { sourceOf } from '../../client/bytes.ts';
import type { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { download } from '../app/download.ts';
import { texts } from '../app/language.ts';
import { plainTextOf } from '../kit/plain-text.ts';
import { sizeText } from '../../runtime/size-text.ts';
import { Editor } from '../editor/editor.tsx';
import { formatJson, isMeantAsJson } from './json-text.ts';
import { keyText } from './key-name.ts';
import { hexLines } from './value-text.ts';

const TEXT = texts(
  {
    empty: 'The value is empty.',
    showAs: 'Show as',
    views: { json: 'JSON', text: 'Text', hex: 'Hex' },
    formatted: 'The value, formatted',
    json: (size: string) => `${size} of JSON, shown formatted.`,
    text: (size: string) => `${size} of text.`,
    binary: (size: string) => `${size} of binary data, in hexadecimal.`,
    cut: 'Only the start is shown.',
    download: 'Download',
  },
  {
    empty: '值为空。',
    showAs: '显示方式',
    views: { json: 'JSON', text: '文本', hex: '十六进制' },
    formatted: '格式化后的值',
    json: (size: string) => `JSON，共 ${size}，已格式化显示。`,
    text: (size: string) => `文本，共 ${size}。`,
    binary: (size: string) => `二进制数据，共 ${size}，以十六进制显示。`,
    cut: '仅显示开头部分。',
    download: '下载',
  },
);

const VIEWS = ['json', 'text', 'hex'] as const;
const SHOWN_CHARACTERS = 20_000;
const SHOWN_BYTES = 2_048;

export async function loadJson(): Promise<Extension> {
  return (await import('@codemirror/lang-json')).json();
}

interface ValueViewProps {
  readonly name: Key;
  readonly item: Item;
}

export function ValueView({ item, name }: ValueViewProps): JSX.Element {
  const text = TEXT.value;
  const chosen = useSignal<(typeof VIEWS)[number] | undefined>(undefined);
  const forms = useMemo(() => formsOf(item), [item]);
  const { hex: bytes, json, text: plain } = forms;
  if (bytes.length === 0) return <p class="dim">{text.empty}</p>;
  const views = VIEWS.filter((one) => forms[one] !== undefined);
  const view = views.find((one) => one === chosen.value) ?? views[0];
  const isCut =
    view === 'hex'
      ? bytes.length > SHOWN_BYTES
      : view === 'text' && item.text.length > SHOWN_CHARACTERS;
  const kind = plain === undefined ? 'binary' : 'text';
  const save = (): void =>
    download(keyText(name).split('/').at(-1) || 'value', [new Uint8Array(bytes)]);
  return (
    <div class="keys-value">
      {view === 'json' && <Editor label={text.formatted} value={json ?? ''} language={loadJson} />}
      {view === 'text' && <pre tabIndex={0}>{plain?.slice(0, SHOWN_CHARACTERS)}</pre>}
      {view === 'hex' && <HexDump bytes={bytes} />}
      <div class="row spread">
        <p class="fine dim">
          {text[view === 'json' ? view : kind](sizeText(bytes.length))} {isCut && text.cut}
        </p>
        <div class="row keys-tools">
          {views.length > 1 && (
            <div class="row keys-tools" role="group" aria-label={text.showAs}>
              {views.map((one) => (
                <button
                  key={one}
                  type="button"
                  class="small"
                  aria-pressed={one === view}
                  onClick={() => (chosen.value = one)}
                >
                  {text.views[one]}
                </button>
              ))}
            </div>
          )}
          <button type="button" class="small quiet" onClick={save}>
            {text.download}
          </button>
        </div>
      </div>
    </div>
  );
}

function formsOf({ bytes, contentType }: Item): {
  readonly json: string | undefined;
  readonly text: string | undefined;
  readonly hex: Uint8Array;
} {
  const text = plainTextOf(bytes);
  const isJson = text !== undefined && isMeantAsJson(text, contentType);
  return { json: isJson ? formatJson(sourceOf(bytes)) : undefined, text, hex: bytes };
}

/** A hex dump of a value's start, at both 16 and 8 bytes a line. CSS shows the one that fits. */
export function HexDump({ bytes }: { readonly bytes: Uint8Array }): JSX.Element {
  return (
    <pre class="keys-hex" tabIndex={0}>
      {[16, 8].map((lineBytes) => (
        <span key={lineBytes} class={`keys-hex-${lineBytes}`}>
          {hexLines(bytes.subarray(0, SHOWN_BYTES), lineBytes).map(([offset, hex, text]) => (
            <span key={offset}>
              <span class="dim">{offset}</span>
              {`  ${hex}  `}
              <span class="dim">{`${text}\n`}</span>
            </span>
          ))}
        </span>
      ))}
    </pre>
  );
}

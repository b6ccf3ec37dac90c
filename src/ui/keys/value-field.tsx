/** An input for a key's value: as text, in hexadecimal, or from a file. */
import { type Signal, useSignal } from '@preact/signals';
import type { JSX, RefObject } from 'preact';
import { useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { sizeText } from '../../runtime/size-text.ts';
import { Editor, type EditorHandle } from '../editor/editor.tsx';
import { formatJson, type JsonProblem } from './json-text.ts';
import { type Draft, draftAs, wrongHexAt } from './value-text.ts';
import { HexDump, loadJson } from './value-view.tsx';

const TEXT = texts(
  {
    value: 'Value',
    format: 'Enter as',
    text: 'Text',
    hex: 'Hexadecimal',
    file: 'File',
    wrongHex: 'Enter two hexadecimal digits for each byte, such as 00 ff.',
    kept: (size: string) => `The value (${size}) is saved as it is unless you choose a file.`,
    unfit: 'The earlier value cannot be edited in this format. What you enter replaces it.',
    tooLarge: (size: string) => `This file has ${size}, which is too large for a value.`,
    unreadable: 'This file could not be read.',
    valid: 'valid JSON',
    tidy: 'Format JSON',
    tooDeep: 'This JSON is nested too deeply to be formatted.',
    show: 'Go to the error',
    broken: ({ column, line }: JsonProblem) => `Broken JSON in line ${line}, column ${column}: `,
    expected: {
      value: 'expected a value, such as "text", 12, true or null.',
      name: 'expected a name in double quotes. No comma may follow the last field.',
      colon: 'expected a colon.',
      restOfObject: 'expected a comma or }.',
      restOfArray: 'expected a comma or ].',
      end: 'nothing may follow the value.',
      quote: String.raw`expected a closing quote. In a string, write \n and \t for line breaks and tabs.`,
      escape: String.raw`this is not a valid escape. For a backslash, write \\.`,
    },
  },
  {
    value: '值',
    format: '输入方式',
    text: '文本',
    hex: '十六进制',
    file: '文件',
    wrongHex: '每个字节须为两位十六进制数，例如 00 ff。',
    kept: (size: string) => `不选择文件，则按原值（${size}）保存。`,
    unfit: '原值无法用这种方式编辑，输入的内容会将其替换。',
    tooLarge: (size: string) => `文件大小为 ${size}，超过了值的上限。`,
    unreadable: '无法读取该文件。',
    valid: 'JSON 语法正确',
    tidy: '格式化 JSON',
    tooDeep: 'JSON 嵌套过深，无法格式化。',
    show: '定位错误',
    broken: ({ column, line }: JsonProblem) => `JSON 第 ${line} 行第 ${column} 列有误：`,
    expected: {
      value: '此处应为一个值，例如 "text"、12、true 或 null。',
      name: '此处应为带双引号的字段名；最后一个字段后不能有逗号。',
      colon: '此处缺少冒号。',
      restOfObject: '此处缺少逗号或 }。',
      restOfArray: '此处缺少逗号或 ]。',
      end: '值的后面有多余的内容。',
      quote: String.raw`字符串缺少结尾的引号；其中的换行和制表符须写成 \n 和 \t。`,
      escape: String.raw`转义序列无效；反斜杠本身须写成 \\。`,
    },
  },
);

const FORMATS = ['text', 'hex', 'file'] as const;
/** The largest value size that any configuration allows. The replica enforces its own limit. */
const MAX_FILE_BYTES = 4_194_304;

interface ValueFieldProps {
  readonly draft: Signal<Draft>;
  /** The draft's bytes, or `undefined` if its hex digits are invalid. */
  readonly bytes: Uint8Array | undefined;
  /** The result of JSON validation, or `undefined` if the value is not treated as JSON. */
  readonly json: { readonly problem: JsonProblem | undefined } | undefined;
  readonly editor: RefObject<EditorHandle | null>;
  /** Called with the chosen file's content type, which may be empty. */
  readonly onFile: (type: string) => void;
}

/** Returns the offset of the first hex or JSON error in the editor, if any. */
export function wrongAt(draft: Draft, json: ValueFieldProps['json']): number | undefined {
  if (draft.type === 'hex') return wrongHexAt(draft.text);
  return draft.type === 'text' ? json?.problem?.at : undefined;
}

export function ValueField({ bytes, draft, editor, json, onFile }: ValueFieldProps): JSX.Element {
  const text = TEXT.value;
  const now = draft.value;
  const field = useRef<HTMLDivElement>(null);
  /** The error shown when a file is rejected or formatting fails. */
  const refusal = useSignal<string | undefined>(undefined);
  const broken =
    json?.problem && `${text.broken(json.problem)}${text.expected[json.problem.expected]}`;
  const problem = bytes === undefined ? text.wrongHex : (refusal.value ?? broken);
  const at = wrongAt(now, json);

  function change(next: Draft, setAside?: Uint8Array): void {
    refusal.value = undefined;
    draft.value = { ...next, setAside };
  }

  function switchTo(type: Draft['type'], event: Event): void {
    const value = now.setAside ?? bytes;
    // Refuse to switch format while the hex is invalid, because the input would be lost.
    if (value === undefined) {
      event.preventDefault();
      return editor.current?.goTo(at ?? 0);
    }
    const next = draftAs(type, value);
    change(next ?? draftAs(type, new Uint8Array()) ?? now, next === undefined ? value : undefined);
  }

  async function choose(file: File | undefined): Promise<void> {
    refusal.value = undefined;
    if (file === undefined) return;
    const isTooLarge = file.size > MAX_FILE_BYTES;
    const content = isTooLarge ? undefined : await file.arrayBuffer().catch(() => undefined);
    if (content === undefined) {
      refusal.value = isTooLarge ? text.tooLarge(sizeText(file.size)) : text.unreadable;
      return;
    }
    change({ type: 'file', bytes: new Uint8Array(content), name: file.name });
    onFile(file.type);
  }

  function tidy(): void {
    if (now.type !== 'text') return;
    if (at !== undefined) return editor.current?.goTo(at);
    const formatted = formatJson(now.text);
    if (formatted === undefined) refusal.value = text.tooDeep;
    else change({ ...now, text: formatted });
  }

  const size = sizeText(bytes?.length ?? 0);
  const facts = [
    now.type === 'file' && now.name === undefined ? text.kept(size) : size,
    now.type === 'file' && now.name,
    json !== undefined && text.valid,
    now.type === 'text' && now.lineEnd === '\r\n' && 'CRLF',
    now.type === 'text' && now.hasBom && 'BOM',
  ].filter((fact) => typeof fact === 'string');
  return (
    <div class="field keys-field" ref={field}>
      <div class="row spread">
        <span class="keys-label">{text.value}</span>
        <div role="radiogroup" aria-label={text.format}>
          {FORMATS.map((type) => (
            <label key={type}>
              <input
                type="radio"
                name="format"
                checked={type === now.type}
                onClick={(event) => type !== now.type && switchTo(type, event)}
              />
              {text[type]}
            </label>
          ))}
        </div>
      </div>
      {now.type === 'file' ? (
        <input
          type="file"
          data-first=""
          aria-label={text.value}
          aria-describedby="keys-value-note"
          aria-invalid={problem !== undefined}
          ref={(element) => element?.setCustomValidity(refusal.value ?? '')}
          onChange={(event) => void choose(event.currentTarget.files?.[0])}
        />
      ) : (
        <Editor
          key={now.type}
          label={text.value}
          value={now.text}
          language={now.type === 'text' && json !== undefined ? loadJson : undefined}
          problem={at === undefined || problem === undefined ? undefined : { at, message: problem }}
          markedLine={now.type === 'text' ? json?.problem?.line : undefined}
          handle={editor}
          isFirst
          onChange={(value) => change({ ...now, text: value })}
          onSubmit={() => field.current?.closest('form')?.requestSubmit()}
        />
      )}
      <div class="keys-note">
        <p id="keys-value-note" class={problem === undefined ? 'hint' : 'error'}>
          {problem ?? (now.setAside === undefined ? facts.join(' · ') : text.unfit)}
        </p>
        {now.type === 'text' && json !== undefined && (
          <button type="button" class="small" onClick={tidy}>
            {at === undefined ? text.tidy : text.show}
          </button>
        )}
      </div>
      {now.type === 'hex' && bytes !== undefined && bytes.length > 0 && <HexDump bytes={bytes} />}
    </div>
  );
}

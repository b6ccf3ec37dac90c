/**
 * A code editor. CodeMirror and the language support are loaded lazily, on first render:
 *
 *     const loadJson = async () => (await import('@codemirror/lang-json')).json();
 *     <Editor label="Value" value={text.value} onChange={…} language={loadJson} />
 *
 * Until they load, or if loading fails, the editor is a plain text area. Tab moves the focus,
 * as in every field. `--editor-min-height` and `--editor-max-height` set its size.
 */
import type { Extension } from '@codemirror/state';
import { useSignal } from '@preact/signals';
import type { JSX, Ref } from 'preact';
import { useEffect, useImperativeHandle, useLayoutEffect, useRef } from 'preact/hooks';
import type { CodeView, Content } from './code-view.ts';

export interface EditorHandle {
  /** Focuses the editor and moves the cursor to `offset`. */
  readonly goTo: (offset: number) => void;
}

interface EditorProps extends Content {
  /** Loads optional syntax highlighting. Must be the same function on every render. */
  readonly language?: (() => Extension | Promise<Extension>) | undefined;
  /** Whether the editor gets the focus when its dialog opens. */
  readonly isFirst?: boolean;
  readonly handle?: Ref<EditorHandle>;
}

export function Editor({ handle, isFirst, language, ...content }: EditorProps): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const plain = useRef<HTMLTextAreaElement>(null);
  const latest = useRef(content);
  latest.current = content;
  const loaded = useSignal<CodeView | undefined>(undefined);
  const view = loaded.value;

  async function load(): Promise<void> {
    const { CodeView } = await import('./code-view.ts');
    if (host.current === null || plain.current === null) return;
    const { selectionEnd, selectionStart, value } = plain.current;
    loaded.value = new CodeView(host.current, { ...latest.current, value });
    if (document.activeElement === plain.current) loaded.value.select(selectionStart, selectionEnd);
  }

  useLayoutEffect(() => {
    plain.current?.setSelectionRange(0, 0);
    load().catch(stayPlain);
    return () => loaded.peek()?.destroy();
  }, []);
  useLayoutEffect(() => view?.show(content));
  useEffect(() => {
    let isWanted = true;
    Promise.resolve(language?.() ?? [])
      .then((extension) => isWanted && view?.setLanguage(extension))
      .catch(stayPlain);
    return () => void (isWanted = false);
  }, [view, language]);
  useImperativeHandle(handle ?? null, () => ({
    goTo: (offset) => {
      plain.current?.focus();
      plain.current?.setSelectionRange(offset, offset);
      view?.select(offset, offset);
    },
  }));

  return (
    <div class={content.problem === undefined ? 'editor' : 'editor editor-wrong'}>
      <div ref={host} />
      {view === undefined && (
        <textarea
          ref={plain}
          aria-label={content.label}
          data-first={isFirst === true ? '' : undefined}
          spellcheck={false}
          autocapitalize="off"
          readOnly={content.onChange === undefined}
          value={content.value}
          onInput={(event) => content.onChange?.(event.currentTarget.value)}
        />
      )}
    </div>
  );
}

/**
 * Ignores a failure to load CodeMirror or its syntax highlighting. Plain editing still works, and
 * the page reports connection problems elsewhere.
 */
function stayPlain(): void {}

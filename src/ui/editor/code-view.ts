/**
 * CodeMirror, mounted in a shadow root so that it uses a constructed style sheet. In the document
 * it would add a `style` element, which the page's CSP forbids. `editor.css` has its colours.
 */
import { defaultKeymap, history, historyKeymap, isolateHistory } from '@codemirror/commands';
import {
  bracketMatching,
  HighlightStyle,
  indentOnInput,
  syntaxHighlighting,
} from '@codemirror/language';
import { setDiagnostics } from '@codemirror/lint';
import { Compartment, EditorState, type Extension } from '@codemirror/state';
import {
  Decoration,
  EditorView,
  highlightSpecialChars,
  keymap,
  lineNumbers,
} from '@codemirror/view';
import { tags } from '@lezer/highlight';

export interface Content {
  /** The editor's text, with LF line endings. Setting it from outside is a single undo step. */
  readonly value: string;
  /** Callback for edits. If absent, the editor is read-only. */
  readonly onChange?: ((value: string) => void) | undefined;
  /** Called for Ctrl+Enter or ⌘+Enter. */
  readonly onSubmit?: (() => void) | undefined;
  /** The editor's accessible name. */
  readonly label: string;
  /** 1-based line to highlight. Scrolled into view on change, unless the editor has the focus. */
  readonly markedLine?: number | undefined;
  /** An error to underline at the offset `at`. */
  readonly problem?: { readonly at: number; readonly message: string } | undefined;
}

const COLOURS = HighlightStyle.define([
  { tag: [tags.keyword, tags.bool, tags.null], color: 'var(--editor-keyword)' },
  { tag: [tags.string, tags.regexp], color: 'var(--good)' },
  { tag: [tags.number, tags.escape], color: 'var(--warn)' },
  { tag: tags.propertyName, color: 'var(--link)' },
  { tag: [tags.typeName, tags.className], color: 'var(--editor-type)' },
  { tag: [tags.comment, tags.meta], color: 'var(--dim)' },
]);

const THEME = EditorView.theme({
  '&': { maxHeight: 'var(--editor-max-height, 24rem)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { overflow: 'auto', fontFamily: 'inherit', lineHeight: 'inherit' },
  '.cm-content, .cm-gutter': { minHeight: 'var(--editor-min-height, 9rem)' },
  '.cm-content': { caretColor: 'var(--ink)' },
  '.cm-gutters': { background: 'var(--wash)', color: 'var(--dim)', borderColor: 'var(--line)' },
  '.cm-marked': { background: 'var(--mark)' },
  '.cm-specialChar': { color: 'var(--bad)' },
  '&.cm-focused .cm-matchingBracket': { background: 'var(--line)' },
  '.cm-tooltip': { background: 'var(--wash)', borderColor: 'var(--edge)' },
});

const MARKED = Decoration.line({ class: 'cm-marked' });

export class CodeView {
  readonly #view: EditorView;
  readonly #language = new Compartment();
  readonly #settings = new Compartment();
  #content: Content;
  #text: string;

  constructor(host: HTMLElement, content: Content) {
    this.#content = content;
    this.#text = content.value;
    const root = host.attachShadow({ mode: 'open' });
    const submit = (): boolean => {
      this.#content.onSubmit?.();
      return this.#content.onSubmit !== undefined;
    };
    this.#view = new EditorView({
      root,
      parent: root,
      doc: content.value,
      extensions: [
        keymap.of([{ key: 'Mod-Enter', run: submit }, ...defaultKeymap, ...historyKeymap]),
        history(),
        lineNumbers(),
        highlightSpecialChars(),
        indentOnInput(),
        bracketMatching(),
        syntaxHighlighting(COLOURS),
        EditorView.lineWrapping,
        EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
        THEME,
        this.#language.of([]),
        this.#settings.of(settingsOf(content)),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (!docChanged) return;
          this.#text = state.doc.toString();
          if (this.#text !== this.#content.value) this.#content.onChange?.(this.#text);
        }),
      ],
    });
    this.#underline();
    this.#reveal();
  }

  show(content: Content): void {
    const [before, view] = [this.#content, this.#view];
    this.#content = content;
    if (content.value !== this.#text) {
      const changes = { from: 0, to: view.state.doc.length, insert: content.value };
      view.dispatch({ changes, annotations: isolateHistory.of('full') });
    }
    if (settingsKey(content) === settingsKey(before)) return;
    view.dispatch({ effects: this.#settings.reconfigure(settingsOf(content)) });
    this.#underline();
    if (content.markedLine !== before.markedLine && !view.hasFocus) this.#reveal();
  }

  setLanguage(language: Extension): void {
    this.#view.dispatch({ effects: this.#language.reconfigure(language) });
  }

  /** Sets the selection and focuses the editor. */
  select(anchor: number, head: number): void {
    this.#view.dispatch({ selection: { anchor, head }, scrollIntoView: true });
    this.#view.focus();
  }

  destroy(): void {
    this.#view.destroy();
  }

  #underline(): void {
    const { state } = this.#view;
    const { problem } = this.#content;
    const diagnostics = (problem === undefined ? [] : [problem]).map(({ at, message }) => {
      const from = Math.min(at, state.doc.length);
      const to = Math.min(from + 1, state.doc.lineAt(from).to);
      return { from, to, message, severity: 'error' as const };
    });
    this.#view.dispatch(setDiagnostics(state, diagnostics));
  }

  #reveal(): void {
    const start = lineStart(this.#view.state, this.#content.markedLine);
    if (start === undefined) return;
    this.#view.dispatch({
      effects: EditorView.scrollIntoView(start, { y: 'nearest', yMargin: 48 }),
    });
  }
}

/** Replaces a selection with typed text. Chromium would add an inline style, violating the CSP. */
function typeOverSelection({ data, inputType }: InputEvent, view: EditorView): boolean {
  const { state } = view;
  if (inputType !== 'insertText' || data === null) return false;
  if (state.readOnly || state.selection.main.empty) return false;
  view.dispatch(state.replaceSelection(data), { scrollIntoView: true, userEvent: 'input.type' });
  return true;
}

function settingsKey({ label, markedLine, onChange, problem }: Content): string {
  return JSON.stringify([label, markedLine, onChange === undefined, problem]);
}

function settingsOf({ label, markedLine, onChange, problem }: Content): Extension {
  return [
    EditorState.readOnly.of(onChange === undefined),
    EditorView.contentAttributes.of({
      tabindex: '0',
      'aria-label': label,
      // `aria-describedby` cannot refer to an id outside the shadow root.
      ...(problem !== undefined && { 'aria-invalid': 'true', 'aria-description': problem.message }),
    }),
    EditorView.decorations.compute(['doc'], (state) => {
      const start = lineStart(state, markedLine);
      return start === undefined ? Decoration.none : Decoration.set(MARKED.range(start));
    }),
  ];
}

function lineStart({ doc }: EditorState, line: number | undefined): number | undefined {
  return line === undefined || line < 1 || line > doc.lines ? undefined : doc.line(line).from;
}

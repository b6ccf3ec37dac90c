/** The page for one lab: its task, the code editor, and the test result. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Lab } from '../../course/labs.ts';
import { language, texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { hasMoved, linkTo } from '../app/route.ts';
import { askToDiscard } from '../app/unsaved-work.ts';
import { Editor, type EditorHandle } from '../editor/editor.tsx';
import { draftOf, isKept, notePassed, saveDraft, startingCode } from './drafts.ts';
import { TestResult } from './test-result.tsx';
import { startTest, type TestState } from './test-run.ts';

const TEXT = texts(
  {
    hint: 'Hint',
    scenario: 'Watch a scenario about it',
    code: 'Your code',
    run: 'Run the test',
    reset: 'Reset the code',
    resetWarning: 'This replaces your code for this lab with the starting code, in all tabs.',
    keys: 'Ctrl+Enter or ⌘+Enter also runs it. Your code stays in this browser.',
    notKept: 'This browser does not keep your code. Copy it before you close or reload the page.',
    result: 'Result',
    notRun: 'This is your code from last time. Run the test to see how it does.',
    changed: 'You have changed the code since this test.',
  },
  {
    hint: '提示',
    scenario: '观看相关场景',
    code: '你的代码',
    run: '运行测试',
    reset: '重置代码',
    resetWarning: '你在本实验中写的代码将被初始代码替换，所有标签页都是如此。',
    keys: '也可以按 Ctrl+Enter 或 ⌘+Enter 运行。代码只保存在当前浏览器里。',
    notKept: '当前浏览器无法保存你的代码。关闭或刷新页面前，请先复制一份。',
    result: '测试结果',
    notRun: '已恢复你上次的代码，运行测试看看结果吧。',
    changed: '代码已修改，下面是修改前的测试结果。',
  },
);

const loadTypeScript = async () => (await import('./typescript.ts')).TYPESCRIPT;

export function LabPage({ lab }: { readonly lab: Lab }): JSX.Element {
  const words = TEXT.value;
  const draft = draftOf(lab);
  const source = draft ?? startingCode(lab);
  const test = useSignal<{ readonly draft: string | undefined; readonly state: TestState }>();
  const endTest = useRef<() => void>(undefined);
  const editor = useRef<EditorHandle>(null);
  const heading = useRef<HTMLHeadingElement>(null);
  const result = useRef<HTMLElement>(null);

  function run(onEnd?: () => void): void {
    const tested = draftOf(lab);
    endTest.current?.();
    endTest.current = startTest({ lab, source: tested ?? startingCode(lab) }, (state) => {
      test.value = { draft: tested, state };
      if (state.type === 'passed') notePassed(lab);
      if (state.type !== 'running') onEnd?.();
    });
  }

  /** Runs the test and scrolls to the result, which is below the code on narrow screens. */
  const runAndShow = (): void =>
    run(() => requestAnimationFrame(() => result.current?.scrollIntoView({ block: 'nearest' })));

  function reset(): void {
    if (draft === undefined) return;
    askToDiscard({
      action: words.reset,
      warning: words.resetWarning,
      onDiscard: () => saveDraft(lab, startingCode(lab)),
    });
  }

  useLayoutEffect(() => {
    // The link to the next lab disappears once followed, so move the focus to the heading.
    if (hasMoved() && document.activeElement === document.body) heading.current?.focus();
    // Never run a saved draft automatically: it may be what made the tab hang.
    if (draft === undefined) run();
    return () => endTest.current?.();
  }, []);

  const state = test.value?.state;
  const isStale = state !== undefined && test.value?.draft !== draft;
  const line = state?.type === 'failed' && !isStale ? state.failure.place?.line : undefined;
  const goToLine = (wanted: number): void => editor.current?.goTo(startOfLine(source, wanted));
  return (
    <div class="labs-columns">
      <div class="stack">
        <h2 ref={heading} tabIndex={-1}>
          {lab.title[language.value]}
        </h2>
        <p>{lab.task[language.value]}</p>
        <details>
          <summary>{words.hint}</summary>
          <p>
            {lab.hint[language.value]}{' '}
            <a href={linkTo(['learn', lab.scenario])}>{words.scenario}</a>
          </p>
        </details>
        <Editor
          label={words.code}
          value={source}
          language={loadTypeScript}
          markedLine={line}
          handle={editor}
          onChange={(text) => saveDraft(lab, text)}
          onSubmit={runAndShow}
        />
        <div class="row labs-actions">
          <button type="button" class="primary" onClick={runAndShow}>
            {words.run}
          </button>
          <button type="button" aria-disabled={draft === undefined} onClick={reset}>
            {words.reset}
          </button>
        </div>
        {isKept.value ? (
          <p class="hint">{words.keys}</p>
        ) : (
          <Notice tone="warn">{words.notKept}</Notice>
        )}
      </div>
      <section ref={result} class="stack labs-result" aria-label={words.result}>
        {isStale && <p class="hint">{words.changed}</p>}
        {state === undefined ? (
          <p class="empty">{words.notRun}</p>
        ) : (
          <TestResult lab={lab} state={state} onLine={isStale ? undefined : goToLine} />
        )}
      </section>
    </div>
  );
}

/** Returns a line's offset. It is clamped, as a syntax error may point past the last line. */
function startOfLine(source: string, line: number): number {
  const offset = source.split('\n', line - 1).reduce((sum, { length }) => sum + length + 1, 0);
  return Math.min(offset, source.length);
}

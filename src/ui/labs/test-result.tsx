/** Shows a lab's test result in one sentence, with a diagram of the run if it failed. */
import type { JSX } from 'preact';
import { type Lab, LABS } from '../../course/labs.ts';
import { PASSED, RANDOM_RUNS } from '../../course/labs/limits.ts';
import type { Failure } from '../../course/labs/search.ts';
import { language, texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { linkTo } from '../app/route.ts';
import { Counterexample } from './counterexample.tsx';
import type { TestState } from './test-run.ts';

const TEXT = texts(
  {
    running: 'Testing your code …',
    passed: 'Passed',
    failed: 'Failed',
    failedAt: (step: number) => `Failed at step ${step}`,
    line: (line: number) => `Go to line ${line}`,
    next: (lab: number) => `Continue with lab ${lab}`,
    last: 'That was the last lab.',
    notStarted: 'The test did not start',
    notStartedWhy:
      'The browser could not load the frame in which it runs. Check that the server can be reached and that nothing blocks frames, and reload the page.',
  },
  {
    running: '正在测试你的代码……',
    passed: '测试通过',
    failed: '测试未通过',
    failedAt: (step: number) => `测试未通过，错在第 ${step} 步`,
    line: (line: number) => `跳到第 ${line} 行`,
    next: (lab: number) => `继续做实验 ${lab}`,
    last: '这是最后一个实验。',
    notStarted: '测试没能启动',
    notStartedWhy:
      '浏览器无法加载运行测试所需的 iframe。请确认能连上服务器、iframe 没有被拦截，然后刷新页面。',
  },
);

interface ResultProps {
  readonly lab: Lab;
  readonly state: TestState;
  /** Jumps to a line in the editor. Absent if the code has changed since the test. */
  readonly onLine: ((line: number) => void) | undefined;
}

export function TestResult({ lab, onLine, state }: ResultProps): JSX.Element {
  const words = TEXT.value;
  if (state.type === 'failed') return <Failed failure={state.failure} onLine={onLine} />;
  if (state.type === 'running') {
    return (
      <label class="labs-running">
        {words.running}
        <progress max={RANDOM_RUNS} value={state.runs} />
      </label>
    );
  }
  if (state.type === 'notStarted') {
    return (
      <Notice tone="bad" title={words.notStarted}>
        {words.notStartedWhy}
      </Notice>
    );
  }
  const next = lab.number + 1;
  return (
    <Notice tone="good" title={words.passed}>
      <p>{PASSED[language.value]}</p>
      {next > LABS.length ? (
        <p>{words.last}</p>
      ) : (
        <a class="button primary" href={linkTo(['labs', String(next)])}>
          {words.next(next)}
        </a>
      )}
    </Notice>
  );
}

function Failed(props: Pick<ResultProps, 'onLine'> & { readonly failure: Failure }): JSX.Element {
  const { failure, onLine } = props;
  const { place, run, text } = failure;
  const words = TEXT.value;
  const [sentence, ...quoted] = text[language.value].split('\n');
  return (
    <>
      <Notice tone="bad" title={run === undefined ? words.failed : words.failedAt(run.failedAt)}>
        <p>{sentence}</p>
        {quoted.length > 0 && <p class="mono labs-quoted">{quoted.join('\n')}</p>}
        {place !== undefined && onLine !== undefined && (
          <button type="button" class="small" onClick={() => onLine(place.line)}>
            {words.line(place.line)}
          </button>
        )}
      </Notice>
      {run !== undefined && <Counterexample run={run} />}
    </>
  );
}

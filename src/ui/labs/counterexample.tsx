/** Shows the run in which the user's code failed: a sequence diagram, and the console output. */
import type { JSX } from 'preact';
import type { Step } from '../../course/labs/run.ts';
import type { FailedRun } from '../../course/labs/search.ts';
import { language, texts } from '../app/language.ts';
import type { DrawnEvent, Mark } from '../diagram/drawing.ts';
import { Lanes } from '../diagram/lanes.tsx';

const TEXT = texts(
  {
    steps: 'The run that fails',
    legend: 'Time runs downwards. Messages that are not shown have not arrived.',
    groups: new Map([
      ['P', 'Proposers'],
      ['A', 'Acceptors'],
      ['L', 'Learner'],
    ]),
    chosen: (value: string) => `'${value}' is chosen`,
    twoChosen: (first: string, second: string) => `Two chosen: '${first}' and '${second}'`,
    printed: 'What your code printed',
    step: (step: number) => `Step ${step}: `,
  },
  {
    steps: '出错的那次运行',
    legend: '时间自上而下。没有画出的消息都未送达。',
    groups: new Map([
      ['P', '提议者'],
      ['A', '接受者'],
      ['L', '学习者'],
    ]),
    chosen: (value: string) => `'${value}' 被选定`,
    twoChosen: (first: string, second: string) => `两个值都被选定了：'${first}' 和 '${second}'`,
    printed: '你的代码的输出',
    step: (step: number) => `第 ${step} 步：`,
  },
);

export function Counterexample({ run }: { readonly run: FailedRun }): JSX.Element {
  const { failedAt, names, steps } = run;
  const words = TEXT.value;
  const lines = steps.flatMap(({ printed }, index) =>
    printed.map((line) => words.step(index + 1) + line),
  );
  return (
    <>
      <div>
        <Lanes
          label={words.steps}
          lanes={names.map((name) => ({ name, group: words.groups.get(name.charAt(0)) ?? '' }))}
          events={steps.map(drawn)}
          current={failedAt - 1}
        />
        <p class="hint">{words.legend}</p>
      </div>
      {lines.length > 0 && (
        <div>
          <h3>{words.printed}</h3>
          <pre tabIndex={0}>{lines.join('\n')}</pre>
        </div>
      )}
    </>
  );
}

function drawn(step: Step, index: number): DrawnEvent {
  const { chosen, from, isRefused, phase, sentAt, text, to } = step;
  const result = step.result?.[language.value];
  const row = { time: String(index + 1), ...(chosen !== undefined && { mark: markOf(chosen) }) };
  if (to === undefined) return { ...row, on: from, text: result ?? text };
  return {
    ...row,
    on: to,
    from,
    text,
    // Show the step's result as the arrow's `reason`, which stays visible on narrow screens.
    ...(result !== undefined && { reason: result }),
    ...(phase !== undefined && { phase }),
    ...(sentAt !== undefined && { sentAt }),
    ...(isRefused === true && { end: 'refused' }),
  };
}

function markOf([first = '', second]: readonly string[]): Mark {
  return second === undefined
    ? { kind: 'chosen', text: TEXT.value.chosen(first) }
    : { kind: 'alarm', text: TEXT.value.twoChosen(first, second) };
}

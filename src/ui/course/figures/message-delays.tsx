/** Counts the message delays of each response, beside those of a write with and without the shortcut. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { scenarioNamed } from '../../../course/catalogue.ts';
import type { Scene } from '../../../course/engine/run.ts';
import { sceneAfter } from '../../../course/engine/scene.ts';
import { texts } from '../../app/language.ts';

const TEXT = texts(
  {
    title: 'Message delays',
    write: (at: string) => `This write at ${at}`,
    read: (at: string) => `This read at ${at}`,
    off: 'Follower’s write, no shortcut',
    on: 'Follower’s write, shortcut',
  },
  {
    title: '消息延迟',
    write: (at) => `本次在 ${at} 写入`,
    read: (at) => `本次在 ${at} 读取`,
    off: '跟随者写入，不走捷径',
    on: '跟随者写入，走捷径',
  },
);

const SHOWN_RESPONSES = 3;
/** A longer bar is cut off. Its number still counts all delays. */
const MAX_BAR = 6;

export function MessageDelays(props: {
  readonly scene: Scene;
  readonly compares?: boolean;
}): JSX.Element {
  const { compares = true, scene } = props;
  const words = TEXT.value;
  const [off, on] = useMemo(() => [delaysIn('long-way'), delaysIn('saved-trip')] as const, []);
  const own = scene.moments.flatMap(({ from = '', response }) =>
    response === undefined
      ? []
      : [{ label: words[response.request](from), count: response.delays }],
  );
  return (
    <table class="course-delays">
      <caption>{words.title}</caption>
      <tbody>
        {compares && <Bar label={words.off} count={off} />}
        {compares && <Bar label={words.on} count={on} />}
        {own.slice(-SHOWN_RESPONSES).map((one, index) => (
          <Bar key={index} {...one} isOwn />
        ))}
      </tbody>
    </table>
  );
}

/** Runs a scenario, and returns the delays of its first response. */
function delaysIn(name: string): number {
  const { actions, setting } = scenarioNamed(name);
  return (
    sceneAfter(setting, actions).moments.find(({ response }) => response)?.response?.delays ?? 0
  );
}

function Bar(props: {
  readonly label: string;
  readonly count: number;
  readonly isOwn?: boolean;
}): JSX.Element {
  const { count, isOwn = false, label } = props;
  return (
    <tr class={isOwn ? 'course-own' : undefined}>
      <th scope="row">{label}</th>
      <td>
        {Array.from({ length: Math.min(count, MAX_BAR) }, (_, index) => (
          <i key={index} />
        ))}
        {count}
      </td>
    </tr>
  );
}

/**
 * The course pages under `#/learn/NAME`: the scripted scenarios, plus two unscripted sandboxes. A
 * sandbox URL opens the live cluster simulation instead, unless it has a query such as `?step=0`.
 */
import { assert } from '../runtime/assert.ts';
import { readStory, type Scenario } from './engine/scenario.ts';
import { STORIES } from './engine/stories.ts';

export const SCENARIOS: readonly Scenario[] = STORIES.map(readStory);

export const BY_HAND: readonly Scenario[] = [
  {
    name: 'sandbox',
    title: { en: 'By hand: one value', 'zh-CN': '手动演练：单个值' },
    sentence: {
      en: 'You control the network. Try to get two values chosen without breaking a rule or wiping a disk.',
      'zh-CN': '网络由你掌控。试试看：不破坏规则，也不清空磁盘，能让两个值都被选定吗？',
    },
    setting: { actors: ['P1', 'P2', 'A1', 'A2', 'A3', 'L1'], rounds: { P2: 1 } },
    actions: [],
    notes: [],
  },
  {
    name: 'sandbox-log',
    title: { en: 'By hand: a log', 'zh-CN': '手动演练：日志' },
    sentence: {
      en: 'Three replicas and an empty log. Let one start a ballot, and then give it commands.',
      'zh-CN': '三个副本，一份空日志。先让一个副本发起新一轮，再把命令交给它。',
    },
    setting: { actors: ['R1', 'R2', 'R3'] },
    actions: [],
    notes: [],
  },
];

export const CATALOGUE: readonly Scenario[] = [...SCENARIOS, ...BY_HAND];

/** Returns a scenario, asserting that it exists. For untrusted names in URLs, see `address.ts`. */
export function scenarioNamed(wanted: string): Scenario {
  const scenario = CATALOGUE.find(({ name }) => name === wanted);
  assert(scenario !== undefined, `there is a scenario ${wanted}`);
  return scenario;
}

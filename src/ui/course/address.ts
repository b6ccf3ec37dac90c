/**
 * Encodes a scenario position in the URL: `#/learn/many?step=7`, plus `&play=…` once the user has
 * acted. The `play` parameter comes last, so that its checksum detects a truncated URL. A run of
 * the live cluster has `?tick=…&live=…` instead.
 */
import { decodeRun, encodeRun, encodeSetting, type Decoded } from '../../course/engine/link.ts';
import { sceneAfter } from '../../course/engine/scene.ts';
import type { Scenario } from '../../course/engine/scenario.ts';
import { CATALOGUE } from '../../course/catalogue.ts';
import { type LiveStory, openLiveQuery } from '../../course/live/live-link.ts';
import { actionsOf, isTooLong, MAX_STEPS, MAX_TICKS, movedTo, type Timeline } from './timeline.ts';

type Problem = Extract<Decoded, { type: 'problem' }>;

export type Opening =
  | { readonly type: 'story'; readonly scenario: Scenario; readonly timeline: Timeline }
  | LiveStory
  | Problem;

export function queryOf({ setting }: Scenario, timeline: Timeline): Record<string, string> {
  const step = String(timeline.step);
  if (timeline.branch === 0) return { step };
  return { step, play: encodeRun({ setting, actions: actionsOf(timeline) }) };
}

export function openAddress(name: string, query: URLSearchParams): Opening {
  const scenario = CATALOGUE.find((each) => each.name === name);
  if (scenario === undefined) {
    return problem(`There is no scenario called "${name}".`, `没有名为“${name}”的场景。`);
  }
  if (query.has('tick') || query.has('live')) return openLiveQuery(query);
  const text = query.get('play');
  const own = text === null ? undefined : runOf(scenario, text);
  if (own?.type === 'problem') return own;
  const branches = own === undefined ? [scenario.actions] : [scenario.actions, own.run.actions];
  const timeline = { branches, branch: branches.length - 1, step: 0 };
  const step = query.get('step');
  const { length } = actionsOf(timeline);
  if (step !== null && (!/^\d+$/.test(step) || Number(step) > length)) {
    return problem(
      `This link asks for step "${step}", but the story has steps 0 to ${length}.`,
      `链接指向第“${step}”步，但这段演示只有第 0 至 ${length} 步。`,
    );
  }
  const first = (scenario.setting.startsAt ?? 0) + 1;
  return { type: 'story', scenario, timeline: movedTo(timeline, Number(step ?? first)) };
}

function runOf({ name, setting }: Scenario, text: string): Decoded {
  const decoded = decodeRun(text);
  if (decoded.type === 'problem') return decoded;
  const { run } = decoded;
  if (encodeSetting(run.setting).join() !== encodeSetting(setting).join()) {
    return problem(
      `The story in this link does not belong to the scenario "${name}".`,
      `链接里的演示不属于场景“${name}”。`,
    );
  }
  if (isTooLong(run.actions)) {
    return problem(
      `The story in this link has more than ${MAX_STEPS} steps or ${MAX_TICKS} ticks.`,
      `链接里的演示超过了 ${MAX_STEPS} 步或 ${MAX_TICKS} 个时钟周期。`,
    );
  }
  const [impossible] = sceneAfter(setting, run.actions).ignored;
  if (impossible === undefined) return decoded;
  return problem(
    `Step ${impossible + 1} of the story in this link cannot happen.`,
    `链接里的演示，第 ${impossible + 1} 步不可能发生。`,
  );
}

function problem(english: string, chinese: string): Problem {
  return { type: 'problem', reason: { en: english, 'zh-CN': chinese } };
}

/** Encodes what the user did to the live cluster, in the format of a scenario's link. */
import { type Decoded, decodeRun, encodeRun } from '../engine/link.ts';
import type { Action } from '../engine/run.ts';
import { type Deed, LAST_TICK, OPENING_TICK, SETTING, type TimedDeed } from './live-run.ts';

/** The longest wait that one action of a link can hold. */
const WAIT_TICKS = 1000;
const OFFERED: ReadonlySet<Deed['type']> = new Set([
  'write',
  'crash',
  'restart',
  'cut',
  'heal',
  'drop',
  'break',
  'mend',
]);

/** A run of the live cluster, and the moment of it to show. The simulation determines the rest. */
export interface LiveStory {
  readonly type: 'live';
  readonly deeds: readonly TimedDeed[];
  readonly tick: number;
}

type Problem = Extract<Decoded, { type: 'problem' }>;

const UNKNOWN: Problem = {
  type: 'problem',
  reason: {
    en: 'This link does not describe a run of the sandbox. Copy the whole link again.',
    'zh-CN': '这个链接描述的不是自由演练的一次运行。请重新复制完整的链接。',
  },
};

/** `live` comes last, so that its checksum detects a truncated URL. */
export function liveQueryOf({ deeds, tick }: Omit<LiveStory, 'type'>): Record<string, string> {
  const actions: Action[] = [];
  let now = 0;
  for (const { deed, tick: due } of deeds) {
    while (now < due) {
      const ticks = Math.min(WAIT_TICKS, due - now);
      actions.push({ type: 'wait', ticks });
      now += ticks;
    }
    actions.push(deed.type === 'write' ? { type: 'write', who: '' } : deed);
  }
  return { tick: String(tick), live: encodeRun({ setting: { actors: SETTING.actors }, actions }) };
}

export function openLiveQuery(query: URLSearchParams): LiveStory | Problem {
  const decoded = decodeRun(query.get('live') ?? '');
  if (decoded.type === 'problem') return decoded;
  const { actions, setting } = decoded.run;
  const tick = Number(query.get('tick'));
  if (!isShown(tick) || setting.actors.join() !== SETTING.actors.join()) return UNKNOWN;
  const deeds: TimedDeed[] = [];
  let now = 0;
  for (const action of actions) {
    if (action.type === 'wait') now += action.ticks ?? 1;
    else if (!OFFERED.has(action.type) || !isShown(now)) return UNKNOWN;
    else deeds.push({ tick: now, deed: action.type === 'write' ? { type: 'write' } : action });
  }
  return { type: 'live', deeds, tick };
}

function isShown(tick: number): boolean {
  return Number.isInteger(tick) && tick >= OPENING_TICK && tick <= LAST_TICK;
}

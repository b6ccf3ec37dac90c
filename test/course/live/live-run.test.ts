import { describe, expect, test } from 'vitest';
import {
  type Deed,
  type Frame,
  KEPT_TICKS,
  LiveRun,
  TICK_MS,
} from '../../../src/course/live/live-run.ts';

const SECOND = 1000 / TICK_MS;

function leadersIn({ tables }: Frame): string[] {
  return tables
    .filter(({ isUp, office }) => isUp && office?.role === 'leader')
    .map(({ who }) => who);
}

function crash(...names: readonly string[]): Deed[] {
  return names.map((who) => ({ type: 'crash', who }));
}

/** The kinds of news in the next seconds, each once in a row. */
function newsFor(run: LiveRun, seconds: number): string[] {
  const from = run.latestTick;
  return Array.from(
    { length: seconds * SECOND },
    (_, tick) => run.frameAt(from + tick).news.kind,
  ).filter((kind, index, all) => kind !== all[index - 1]);
}

function cutOff(who: string): Deed[] {
  return ['R2', 'R3', 'R4', 'R5'].flatMap((other): Deed[] => [
    { type: 'cut', from: who, to: other },
    { type: 'cut', from: other, to: who },
  ]);
}

/** R1 is cut off with a write of its own. */
function newsAfter(...deeds: readonly Deed[]): string[] {
  const run = new LiveRun('en');
  run.perform(run.latestTick, [...deeds, ...cutOff('R1'), { type: 'write' }]);
  return newsFor(run, 15);
}

describe('a living cluster', () => {
  test('opens with a leader, keeps it, and fills its log', () => {
    const run = new LiveRun('en');
    expect(leadersIn(run.frameAt(run.latestTick))).toEqual(['R1']);
    expect(new Set(newsFor(run, 60))).toEqual(new Set(['proposes', 'chosen', 'leads']));
    expect(run.frameAt(run.latestTick).log.at(-1)?.slot).toBeGreaterThan(15);
  });

  test('has a new leader within six seconds, whenever the old one crashes', () => {
    for (let delay = 0; delay < 240; delay += 7) {
      const run = new LiveRun('en');
      const tick = run.latestTick + delay;
      run.perform(tick, crash('R1'));
      expect([delay, leadersIn(run.frameAt(tick + 6 * SECOND)).length]).toEqual([delay, 1]);
    }
  });

  test('tells an election in order', () => {
    const run = new LiveRun('en');
    run.perform(run.latestTick, crash('R1'));
    expect(newsFor(run, 6).slice(0, 4)).toEqual(['leaderless', 'checks', 'campaigns', 'elected']);
  });

  test('chooses nothing without a majority, and catches up after a restart', () => {
    const run = new LiveRun('en');
    run.perform(run.latestTick + SECOND, crash('R3', 'R4', 'R5'));
    const chosen = (): number => run.moments.filter((moment) => moment.chosen !== undefined).length;
    const before = chosen();
    expect(newsFor(run, 20)).toEqual(['noMajority']);
    expect(chosen()).toBe(before);
    run.perform(run.latestTick, [{ type: 'restart', who: 'R3' }]);
    const { log } = run.frameAt(run.latestTick + 30 * SECOND);
    expect(chosen()).toBeGreaterThan(before + 2);
    expect(log.at(-2)?.cells.filter(({ isApplied }) => isApplied)).toHaveLength(3);
  });

  test('survives a leader that is cut off, but not if one vote decides', () => {
    expect(newsAfter()).toEqual(expect.arrayContaining(['cutOff', 'elected', 'chosen']));
    expect(newsAfter()).not.toContain('twoValues');
    expect(newsAfter({ type: 'break', rule: 'majority' }).at(-1)).toBe('twoValues');
  });

  test('does not say that writes are stuck while one vote chooses them', () => {
    const oneVote = { type: 'break', rule: 'majority' } as const;
    expect(newsAfter(oneVote)).not.toContain('cutOff');
    expect(newsAfter(oneVote)).toContain('twoLeaders');
    const alone = newsAfter(oneVote, ...crash('R2', 'R3', 'R4', 'R5'));
    expect(alone).toContain('chosen');
    expect(alone).not.toContain('noMajority');
    expect(newsAfter(oneVote, ...crash('R1', 'R2', 'R3', 'R4', 'R5'))).toEqual(['allDown']);
  });

  test('says so if the running machines are a majority, but cannot reach each other', () => {
    expect(newsAfter(...crash('R4', 'R5'))).toEqual(['split']);
  });

  test('tells of an election whose winner ignores earlier votes', () => {
    expect(newsAfter({ type: 'break', rule: 'inherit' })).toContain('elected');
  });

  test('names the slot and both values of a violation', () => {
    const run = new LiveRun('en');
    run.perform(run.latestTick, [{ type: 'break', rule: 'majority' }, ...cutOff('R1')]);
    const { first, slot, what } = run.frameAt(run.latestTick + 15 * SECOND).news;
    const choices = run.moments.filter((moment) => moment.slot === slot);
    expect(choices.map(({ chosen }) => chosen)).toEqual([first, what]);
  });

  test('names a livelock for as long as the user keeps each new leader from being heard', () => {
    const run = new LiveRun('en');
    let frame = run.frameAt(run.latestTick);
    while (frame.news.kind !== 'livelock' && frame.tick < 60 * SECOND) {
      const unheard = frame.inFlight.filter(({ text }) => /^(accept|heartbeat)\b/.test(text));
      run.perform(
        frame.tick,
        unheard.map(({ id }) => ({ type: 'drop', message: id })),
      );
      frame = run.frameAt(frame.tick + 5);
    }
    expect(frame.news.kind).toBe('livelock');
    expect(newsFor(run, 15)).toContain('chosen');
  });

  test('forgets what came after a deed in the past', () => {
    const [changed, straight] = [new LiveRun('en'), new LiveRun('en')];
    const start = changed.latestTick;
    for (const run of [changed, straight]) run.perform(start + 10, crash('R5'));
    changed.perform(start + 100, crash('R1'));
    changed.frameAt(start + 300);
    for (const run of [changed, straight]) run.perform(start + 50, crash('R2'));
    expect(changed.frameAt(start + 400)).toEqual(straight.frameAt(start + 400));
    expect(changed.moments).toEqual(straight.moments);
  });

  test('keeps a minute, and tells the same run in another language', () => {
    const run = new LiveRun('en');
    run.perform(run.latestTick, crash('R1'));
    run.frameAt(2 * KEPT_TICKS);
    expect(run.firstTick).toBe(KEPT_TICKS);
    const texts = run.moments.map(({ text }) => text);
    run.speak('zh-CN');
    expect(run.moments.map(({ text }) => text)).toEqual(texts);
    expect(run.moments.at(-1)?.why.sentence).toMatch(/\p{Script=Han}/u);
  });
});

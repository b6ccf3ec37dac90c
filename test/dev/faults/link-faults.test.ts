/** From a fault of links to their rules, and how its effect is recognised. No process runs. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { LinkFault } from '../../../src/dev/faults/fault-actions.ts';
import { lastingEffect, settledEffect } from '../../../src/dev/faults/link-effect.ts';
import { changeLinks } from '../../../src/dev/faults/link-faults.ts';
import { activeFaults, linkLines } from '../../../src/dev/faults/status.ts';
import type { LinkRules, LinkTable } from '../../../src/dev/links/fault-table.ts';
import { LinkService } from '../../../src/dev/links/link-service.ts';

const IDS = [1, 2, 3, 4, 5];

function after(...faults: readonly LinkFault[]): LinkTable {
  return faults.reduce<LinkTable>((table, fault) => changeLinks(table, fault, IDS, 4).table, []);
}

const cuts = (table: LinkTable) =>
  table.flatMap(({ from, to, rules }) => (rules.cut === true ? [`${from}${to}`] : [])).join(' ');

const observation = (id: number, leader: number | undefined, hears: readonly number[] = []) => {
  return { id, ready: leader !== undefined, leads: leader === id, leader, hears };
};

function observations(...leaders: readonly (number | undefined)[]) {
  return IDS.map((id, index) => observation(id, leaders[index]));
}

/** Runs the service on links that only remember their rules. */
function openService() {
  const rules = new Map<string, LinkRules>();
  const changes: string[] = [];
  const links = {
    setRules(from: number, to: number, given: LinkRules) {
      rules.set(`${from}${to}`, given);
      changes.push(`${from}${to}`);
    },
    rulesOf: (from: number, to: number) => rules.get(`${from}${to}`) ?? {},
    heal() {
      rules.clear();
      changes.push('heal');
    },
    counts: () => ({ passed: 1 }),
  };
  const service = new LinkService(links, [1, 2, 3]);
  onTestFinished(() => service.close());
  return { service, rules, changes };
}

describe('the rules of a link fault', () => {
  test('a partition cuts the links between its sides; unnamed replicas form another side', () => {
    expect(cuts(after({ type: 'partition', sides: [[1, 2], ['leader']] }))).toBe(
      '13 14 15 23 24 25 31 32 34 41 42 43 45 51 52 54',
    );
    const { text } = changeLinks([], { type: 'partition', sides: [[1, 2]] }, IDS, 4);
    expect(text).toContain('1,2 | 3,4,5');
  });

  test('a partition replaces earlier cuts, and keeps other rules', () => {
    const table = after(
      { type: 'slow', at: { type: 'between', a: 1, b: 2 }, delayMs: [5, 9] },
      { type: 'isolate', who: 1 },
      { type: 'flap', a: 1, b: 3, periodMs: 100 },
      { type: 'partition', sides: [[5]] },
    );
    expect(cuts(table)).toBe('15 25 35 45 51 52 53 54');
    expect(table.some(({ flapMs }) => flapMs !== undefined)).toBe(false);
    expect(table.find(({ from, to }) => from === 1 && to === 2)?.rules).toEqual({
      delayMs: [5, 9],
    });
  });

  test('a cut affects one direction, and later faults add to it', () => {
    const table = after(
      { type: 'cut', from: 1, to: 'leader' },
      { type: 'drop', at: { type: 'of', who: 1 }, share: 0.5 },
    );
    expect(cuts(table)).toBe('14');
    expect(table).toHaveLength(8);
    expect(table.find(({ from, to }) => from === 1 && to === 4)?.rules).toEqual({
      cut: true,
      loss: 0.5,
    });
  });

  test.each<[LinkFault, RegExp]>([
    [{ type: 'isolate', who: 6 }, /replica 6 is not a member/],
    [{ type: 'cut', from: 4, to: 'leader' }, /replica 4 does not have a link to itself/],
    [{ type: 'partition', sides: [IDS] }, /two sides/],
    [{ type: 'partition', sides: [[4], ['leader']] }, /replica 4 cannot be on two sides/],
  ])('%j is refused', (fault, why) => {
    expect(() => changeLinks([], fault, IDS, 4)).toThrow(why);
  });

  test('a fault is refused if there is no leader, or no other replica', () => {
    expect(() => changeLinks([], { type: 'isolate', who: 'leader' }, IDS, undefined)).toThrow(
      /there is no leader/,
    );
    expect(() => changeLinks([], { type: 'isolate', who: 1 }, [1], 1)).toThrow(/only one replica/);
  });

  test('the faults of some links can be healed without those of others', () => {
    const slow: LinkFault = { type: 'slow', at: { type: 'of', who: 1 }, delayMs: [5, 9] };
    const isolate: LinkFault = { type: 'isolate', who: 'leader' };
    const { affected } = changeLinks([], isolate, IDS, 4);
    expect(affected).toBe('4');
    expect(after(slow, isolate, { type: 'heal', at: { type: 'of', who: 4 } })).toEqual(
      after(slow).filter(({ from, to }) => from !== 4 && to !== 4),
    );
    expect(changeLinks([], { type: 'cut', from: 1, to: 'leader' }, IDS, 4).affected).toBe('1 4');
    expect(after(slow, isolate, { type: 'heal', at: { type: 'all' } })).toEqual([]);
  });

  test('the status has one line for each link', () => {
    const links = after(
      { type: 'cut', from: 1, to: 2 },
      { type: 'flap', a: 1, b: 3, periodMs: 100 },
    );
    expect(linkLines({ ok: true, message: '', links, counts: { passed: 3, lost: 0 } })).toEqual([
      'link 1 -> 2  cut',
      'link 1 -> 3  cut and restored every 100 ms',
      'link 3 -> 1  cut and restored every 100 ms',
      'messages  3 passed',
    ]);
  });
});

describe('a partition', () => {
  const table = after({ type: 'partition', sides: [[1, 2]] });
  const settled = observations(undefined, undefined, 5, 5, 5);

  test('has settled when one side has a leader, and the other says that it has none', () => {
    expect(settledEffect(settled, table)).toEqual({ leader: 5, serving: [3, 4, 5], out: [1, 2] });
  });

  test('has settled without a leader if no side has a majority', () => {
    const thirds = after({
      type: 'partition',
      sides: [
        [1, 2],
        [3, 4],
      ],
    });
    const all = observations(undefined, undefined, undefined, undefined, undefined);
    expect(settledEffect(all, table)).toBeUndefined();
    expect(settledEffect(all, thirds)).toEqual({ leader: undefined, serving: [], out: IDS });
  });

  test.each([
    ['a leader has only a minority', observations(1, 1, undefined, undefined, undefined)],
    ['there are two leaders', observations(1, 1, 5, 5, 5)],
    ['a replica follows the leader of the other side', observations(5, undefined, 5, 5, 5)],
    ['the new leader does not know yet that it leads', observations(undefined, undefined, 2, 2, 2)],
    [
      'a replica still hears another one that is cut off',
      [...settled.slice(1), observation(1, undefined, [2, 3])],
    ],
  ])('has not settled while %s', (_, early) => {
    expect(settledEffect(early, table)).toBeUndefined();
  });
});

test('slow or lossy links leave a lasting leader, none, or one that keeps changing', () => {
  const led = observations(5, undefined, 5, 5, 5);
  const none = observations(undefined, undefined, undefined, undefined, undefined);
  expect(lastingEffect([led, led])).toEqual({ leader: 5, serving: [1, 3, 4, 5], out: [2] });
  expect(lastingEffect([none, none])).toEqual({ leader: undefined, serving: [], out: IDS });
  expect(lastingEffect([led, none])).toBeUndefined();
  expect(lastingEffect([led, observations(3, 3, 3, 3, 3)])).toBeUndefined();
});

describe('the link service', () => {
  test('changes only links with new rules, and heals all at once', () => {
    const { service, changes } = openService();
    const set = (links: LinkTable) => service.answer({ do: 'set', links });
    set([{ from: 1, to: 2, rules: { cut: true } }]);
    set([
      { from: 1, to: 2, rules: { cut: true } },
      { from: 3, to: 1, rules: { loss: 0.5 } },
    ]);
    expect(changes).toEqual(['12', '31']);
    expect(set([{ from: 1, to: 7, rules: {} }])).toMatchObject({ ok: false });
    expect(service.answer({ do: 'show' })).toMatchObject({ ok: true, counts: { passed: 1 } });
    expect(service.answer({ do: 'show' }).links).toHaveLength(2);
    // Of two concurrent changes, the second one is refused.
    const late = { do: 'set', links: [], before: [] } as const;
    expect(service.answer(late)).toMatchObject({ ok: false, isOvertaken: true });
    const before = service.answer({ do: 'show' }).links ?? [];
    expect(service.answer({ ...late, before })).toMatchObject({ ok: true });
    expect(changes).toEqual(['12', '31', 'heal']);
  });

  test('lets a link flap, with its other rules, until it gets new rules', () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { service, rules } = openService();
    const links = [{ from: 1, to: 2, rules: { loss: 0.5 }, flapMs: 100 }];
    service.answer({ do: 'set', links });
    const isCut = () => rules.get('12')?.cut;
    expect(rules.get('12')).toEqual({ loss: 0.5, cut: true });
    vi.advanceTimersByTime(100);
    expect(isCut()).toBe(false);
    vi.advanceTimersByTime(100);
    expect(isCut()).toBe(true);
    service.answer({ do: 'set', links: [] });
    vi.advanceTimersByTime(500);
    expect(rules.size).toBe(0);
  });
});

const replica = (id: number, state = 'running') => ({ id, state, clientUrl: '' });

test('active faults are listed: of processes, clocks and disks, and of links', () => {
  const skewed = { ...replica(3), harm: ['its wall clock is 5 ms ahead'] };
  expect(activeFaults([replica(1), replica(2)], [])).toEqual([]);
  const table = [{ from: 1, to: 2, rules: { cut: true } }];
  expect(activeFaults([replica(1), replica(2, 'paused'), skewed], table)).toEqual([
    'replica 2: paused',
    'replica 3: its wall clock is 5 ms ahead',
    '1 links with faults',
  ]);
});

import { describe, expect, it } from 'vitest';
import { decodeRun, encodeRun } from '../../../src/course/engine/link.ts';
import type { Action, Run } from '../../../src/course/engine/run.ts';
import { sceneAfter } from '../../../src/course/engine/scene.ts';
import { SCENARIOS } from '../../../src/course/catalogue.ts';

const EVERY_ACTION: readonly Action[] = [
  { type: 'propose', who: 'P1', value: 'cat' },
  { type: 'propose', who: 'P1', value: "猫 - a.b*c%'", to: ['A1', 'A2'] },
  { type: 'propose', who: 'P1', value: '' },
  { type: 'campaign', who: 'P1' },
  { type: 'campaign', who: 'P1', to: ['A3'] },
  { type: 'deliver', message: 1 },
  { type: 'deliver', message: 12 },
  { type: 'drop', message: 2 },
  { type: 'duplicate', message: 3 },
  { type: 'delay', message: 4 },
  { type: 'crash', who: 'A1' },
  { type: 'restart', who: 'A1' },
  { type: 'wipe', who: 'A1' },
  { type: 'pause', who: 'A1' },
  { type: 'resume', who: 'A1' },
  { type: 'retransmit', who: 'P1' },
  { type: 'ask', who: 'L1' },
  { type: 'tick', who: 'R1', ticks: 30 },
  { type: 'wait', ticks: 1 },
  { type: 'cut', from: 'P1', to: 'A1' },
  { type: 'heal', from: 'P1', to: 'A1' },
  { type: 'break', rule: 'inherit' },
  { type: 'mend', rule: 'inherit' },
  { type: 'backOff', backOff: { how: 'never' } },
  { type: 'backOff', backOff: { how: 'leader', leader: 'P1' } },
  { type: 'backOff', backOff: { how: 'random', low: 1, high: 16, seed: 7 } },
  { type: 'hide', messages: 'heartbeat' },
  { type: 'show', messages: 'heartbeat' },
];

const FULL: Run = {
  setting: {
    actors: ['P1', 'P2', 'A1', 'A2', 'A3', 'L1'],
    rounds: { P1: 4, P2: 5 },
    travelTicks: { accept: 4 },
    hidden: ['ask'],
    backOff: { how: 'leader', leader: 'P1' },
    hasFullBallots: true,
  },
  actions: EVERY_ACTION,
};

/** Links that readers have. They must open for ever, so never change one; add new ones. */
const OLD_LINKS: readonly (readonly [string, Run])[] = [
  [
    '1.AP1-P2-A1-A2-A3-L1.RP1-4-P2-5.Taccept-4.Hask.Bleader-P1.F.pP1-cat.pP1-*e7*8c*ab*20*2d*20a*2eb*2ac*25*27-A1-A2.pP1-.cP1.cP1-A3.d1-12.x2.u3.l4.kA1.sA1.wA1.zA1.yA1.eP1.qL1.tR1-30.i1.oP1-A1.jP1-A1.ninherit.minherit.bnever.bleader-P1.b1-16-7.gheartbeat.vheartbeat.rf8o',
    FULL,
  ],
];

function runIn(text: string): Run | undefined {
  const decoded = decodeRun(text);
  return decoded.type === 'run' ? decoded.run : undefined;
}

describe('a run in a link', () => {
  it('comes back as it was, with every kind of action', () => {
    expect(runIn(encodeRun(FULL))).toEqual(FULL);
  });

  it.each(SCENARIOS)('holds the scenario $name, in a short text', ({ actions, setting }) => {
    const text = encodeRun({ setting, actions });
    const run = runIn(text);
    // A link has all actions. Where the drawing starts is up to its scenario.
    expect(sceneAfter(run?.setting ?? setting, run?.actions ?? [])).toEqual(
      sceneAfter({ ...setting, startsAt: 0 }, actions),
    );
    expect(text.length).toBeLessThan(500);
  });

  it('needs no escapes in an address', () => {
    const text = encodeRun(FULL);
    expect(new URLSearchParams({ play: text }).toString()).toBe(`play=${text}`);
  });

  it.each(OLD_LINKS)('still opens: %s', (text, run) => {
    expect(runIn(text)).toEqual(run);
  });

  it('is refused with a reason if any part of it is missing', () => {
    const text = encodeRun(FULL);
    for (let length = 0; length < text.length; length += 1) {
      const decoded = decodeRun(text.slice(0, length));
      expect(decoded).toMatchObject({ type: 'problem', reason: { en: /\w/, 'zh-CN': /\S/ } });
    }
  });

  it('is refused if it comes from a newer version', () => {
    const decoded = decodeRun(encodeRun(FULL).replace('1', '2'));
    expect(decoded).toMatchObject({ reason: { en: expect.stringContaining('newer version') } });
  });
});

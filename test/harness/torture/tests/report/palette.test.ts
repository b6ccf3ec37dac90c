/** The colours have enough contrast in both themes, and series differ even without colours. */
import { describe, expect, it } from 'vitest';
import { LINES, PALETTE } from '../../report/page/palette.ts';

/** Minimum contrast according to WCAG 2: 4.5 for text, 3 for graphics. */
const TEXT = 4.5;
const DRAWN = 3;

function luminance(colour: string): number {
  const [red = 0, green = 0, blue = 0] = [1, 3, 5]
    .map((at) => parseInt(colour.slice(at, at + 2), 16) / 255)
    .map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(one: string, other: string): number {
  const [low = 0, high = 0] = [luminance(one), luminance(other)].toSorted((a, b) => a - b);
  return (high + 0.05) / (low + 0.05);
}

describe.each([
  ['light', 0],
  ['dark', 1],
] as const)('%s', (_, theme) => {
  it.each(['text', 'muted', 'accent', 'passed', 'finding', 'doubtful'] as const)(
    'text in %s is readable',
    (name) => {
      expect(contrast(PALETTE[name][theme], PALETTE.card[theme])).toBeGreaterThan(TEXT);
      expect(contrast(PALETTE[name][theme], PALETTE.page[theme])).toBeGreaterThan(TEXT);
    },
  );

  it.each(['passed', 'finding', 'accent', 'muted', 'faultBar'] as const)(
    'text on %s is readable',
    (name) => expect(contrast(PALETTE.onColour[theme], PALETTE[name][theme])).toBeGreaterThan(TEXT),
  );

  it.each(['ok', 'failed', 'unknown', 'finding', 'faultBar'] as const)('%s is visible', (name) =>
    expect(contrast(PALETTE[name][theme], PALETTE.card[theme])).toBeGreaterThan(DRAWN),
  );

  it('each series is visible, and has its own dash pattern', () => {
    for (const { shades } of LINES) {
      expect(contrast(shades[theme], PALETTE.card[theme])).toBeGreaterThan(DRAWN);
    }
    expect(new Set(LINES.map(({ dash }) => dash.join())).size).toBe(LINES.length);
  });
});

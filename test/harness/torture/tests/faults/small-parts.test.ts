import { describe, expect, test } from 'vitest';
import { formatBurn, parseBurn } from '../../faults/burn.ts';
import { wrongInFlood } from '../../faults/flood.ts';
import { isExplainedByAnotherFault, ledUntilItEnded } from '../../faults/stop.ts';
import { drawScaledMs } from '../../faults/recovery.ts';
import { Random } from '../../../simulator/random.ts';

test('reads what a replica is told to burn', () => {
  const burn = { type: 'garbage', ms: 1_200 } as const;
  expect(parseBurn(formatBurn(burn))).toEqual(burn);
  expect(() => parseBurn('{"type":"disk","ms":1}')).toThrow('Invalid option');
});

describe('allowed responses to a flood', () => {
  test.each([
    [{ 200: 10, 201: 1, 429: 3, 503: 2, 504: 1, broken: 4 }, 0, undefined],
    [{ 200: 10, 500: 1 }, 0, 'answered with 500'],
    [{ 200: 10, 503: 2 }, 2, '2 responses of 429 or 503 without Retry-After'],
  ])('%j', (responses, withoutRetryAfter, expected) => {
    expect(wrongInFlood({ responses, withoutRetryAfter })).toBe(expected);
  });
});

test('reads from the log whether a replica handed over leadership', () => {
  const leads = '{"level":30,"role":"leader","ballot":"4.1","msg":"leads in ballot 4.1"}\n';
  const follows = '{"level":30,"role":"follower","ballot":"5.2","msg":"follows replica 2"}\n';
  expect(ledUntilItEnded(`${follows}${leads}{"msg":"shut down"}\n`)).toBe(true);
  expect(ledUntilItEnded(`${leads}${follows}{"msg":"shut down"}\n`)).toBe(false);
  expect(ledUntilItEnded('')).toBe(false);
});

test('draws short times as often as long ones', () => {
  const random = new Random(1);
  const drawn = Array.from({ length: 1_000 }, () => drawScaledMs(random, 50, 60_000));
  expect(Math.min(...drawn)).toBeGreaterThanOrEqual(50);
  expect(Math.max(...drawn)).toBeLessThanOrEqual(60_000);
  const short = drawn.filter((ms) => ms < 1_732).length;
  expect(short).toBeGreaterThan(400);
  expect(short).toBeLessThan(600);
});

test('another fault explains an end by a signal, or because of a disk that does not work', () => {
  expect(isExplainedByAnotherFault('SIGKILL', '')).toBe(true);
  expect(
    isExplainedByAnotherFault(
      1,
      '{"level":60,"msg":"exiting at once: did not shut down within 10000 ms"}',
    ),
  ).toBe(true);
  expect(isExplainedByAnotherFault(1, 'cannot write the witness: ENOSPC: no space left')).toBe(
    true,
  );
  expect(isExplainedByAnotherFault(1, 'cannot write the witness: EBADF: bad file descriptor')).toBe(
    false,
  );
  expect(isExplainedByAnotherFault(134, '')).toBe(false);
});

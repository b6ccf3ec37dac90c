/** A client's command gets a slot at most once, however often its forward arrives. */
import { expect, test } from 'vitest';
import { commandId, ForwardFilter } from '../../../src/replica/writes/forward-filter.ts';

const BOOT = '0123456789abcdef';
const OTHER_BOOT = 'fedcba9876543210';

test('repeated commands are not accepted, in whatever order they arrive', () => {
  const filter = new ForwardFilter();
  for (const counter of [3, 1, 2]) expect(filter.take(commandId(BOOT, counter))).toBe(true);
  for (const counter of [1, 2, 3]) expect(filter.take(commandId(BOOT, counter))).toBe(false);
  expect(filter.take(commandId(BOOT, 4))).toBe(true);
});

test('commands are counted separately for each start of the sender', () => {
  const filter = new ForwardFilter();
  expect(filter.take(commandId(BOOT, 1))).toBe(true);
  expect(filter.take(commandId(OTHER_BOOT, 1))).toBe(true);
});

test('a command that is too old to tell whether it is repeated is not accepted', () => {
  const filter = new ForwardFilter();
  expect(filter.take(commandId(BOOT, 100_000))).toBe(true);
  expect(filter.take(commandId(BOOT, 100_000 - 65_536))).toBe(false);
  expect(filter.take(commandId(BOOT, 100_000 - 65_535))).toBe(true);
});

test('forgotten commands are not accepted again', () => {
  const filter = new ForwardFilter();
  for (let counter = 1; counter <= 140_000; counter += 1) filter.take(commandId(BOOT, counter));
  for (let counter = 1; counter <= 140_000; counter += 997) {
    expect(filter.take(commandId(BOOT, counter))).toBe(false);
  }
});

test('an id has 32 hexadecimal digits: the boot nonce and the counter', () => {
  expect(commandId(BOOT, 255)).toBe(`${BOOT}00000000000000ff`);
});

test('the number of remembered refusals is bounded', () => {
  const filter = new ForwardFilter();
  for (let counter = 0; counter <= 65_536; counter += 1)
    filter.refuse(commandId(BOOT, counter), 'diskFull');
  expect(filter.refusalOf(commandId(BOOT, 0))).toBeUndefined();
  expect(filter.refusalOf(commandId(BOOT, 65_536))).toBe('diskFull');
});

import { expect, test } from 'vitest';
import { isAllowed, rebasedRules, ruleOf } from '../../../src/ui/kit/rules.ts';

const RULES = [
  ruleOf({ allow: 'write', keys: 'app/' }),
  ruleOf({ allow: 'read', keys64: '_w' }),
  ruleOf({ allow: 'read', cluster: true }),
];

test('the right to write includes the right to read, but not the other way round', () => {
  expect(isAllowed(RULES, { allow: 'read', part: 'keys', name: 'app/colour' })).toBe(true);
  expect(isAllowed(RULES, { allow: 'write', part: 'keys', name: 'app/colour' })).toBe(true);
  expect(isAllowed(RULES, { allow: 'read', part: 'cluster' })).toBe(true);
  expect(isAllowed(RULES, { allow: 'write', part: 'cluster' })).toBe(false);
});

test.each([
  ['an untouched rule that was removed stays away', 'ab', 'abc', 'a', 'ac'],
  ['a rule that was added meanwhile stays', 'ab', 'a', 'abc', 'ac'],
  ['a rule that both have added is there once', 'a', 'ab', 'ab', 'ab'],
  ['without an edit, the present rules apply', 'ab', 'ab', 'ca', 'ca'],
])('%s', (_, before, edited, now, expected) => {
  expect(rebasedRules(rulesOn(before), rulesOn(edited), rulesOn(now))).toEqual(rulesOn(expected));
});

function rulesOn(prefixes: string) {
  return Array.from(prefixes, (keys) => ruleOf({ allow: 'read', keys }));
}

test('a rule about keys holds for its prefix, and for nothing else', () => {
  const others = [ruleOf({ allow: 'write', keys: 'app/' })];
  expect(isAllowed(others, { allow: 'read', part: 'keys', name: 'web/colour' })).toBe(false);
  expect(isAllowed(others, { allow: 'read', part: 'locks', name: 'app/colour' })).toBe(false);
  expect(isAllowed(others, { allow: 'read', part: 'keys' })).toBe(true);
});

test('a prefix that is not UTF-8 stays as it was sent', () => {
  expect(ruleOf({ allow: 'read', keys64: '_w' })).toEqual({
    allow: 'read',
    part: 'keys',
    prefix: '_w',
    isBinary: true,
  });
});

test('a prefix that is not UTF-8 is compared byte by byte', () => {
  expect(isAllowed(RULES, { allow: 'read', part: 'keys', name: Uint8Array.of(0xff, 1) })).toBe(
    true,
  );
  expect(isAllowed(RULES, { allow: 'read', part: 'keys', name: 'web/colour' })).toBe(false);
});

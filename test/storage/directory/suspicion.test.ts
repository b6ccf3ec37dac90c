import { expect, test } from 'vitest';
import { notice } from '../../../src/notices/notice.ts';
import { parseSuspicion, suspicionText } from '../../../src/storage/directory/directory-files.ts';

test('suspect.json keeps the code of its cause', () => {
  const cause = notice('log_damaged', { detail: 'a checksum is wrong' });
  expect(parseSuspicion('', suspicionText(cause))).toEqual(cause);
});

test('a suspect.json without a code still shows its text', () => {
  const text =
    '{"format":5,"checksum":"40203f24ee42d03625793a57dc58fcb6","content":{"reason":"its log ends at write 5"}}';
  const detail = 'its log ends at write 5';
  expect(parseSuspicion('', text)).toEqual(notice('other', { detail }));
});

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CATALOGUE } from '../../src/notices/catalogue.ts';
import { notice, withNote } from '../../src/notices/notice.ts';
import { inChinese } from '../../src/ui/kit/notice-text.ts';
import { CHINESE } from '../../src/ui/kit/notices-chinese.ts';

function valuesByCode(texts: Readonly<Record<string, string>>) {
  return new Map(
    Object.entries(texts).map(([code, text]) => [code, new Set(text.match(/(?<=\{)\w+(?=\})/g))]),
  );
}

test('the codes and their values are those that the manual promises', () => {
  const [, list = ''] = readFileSync('docs/guide/codes.md', 'utf8').split('## The codes');
  const promised = [...list.matchAll(/`(\w+)`(?: \((.+?)\))?/g)].map(
    ([, code, names]) => [code, new Set(names?.split(', '))] as const,
  );
  expect(valuesByCode(CATALOGUE)).toEqual(new Map(promised));
});

test('each code has a Chinese text with all its values', () => {
  expect(valuesByCode(CHINESE)).toEqual(valuesByCode(CATALOGUE));
  const untranslated = Object.entries(CHINESE).filter(([, text]) => !/\p{sc=Han}/u.test(text));
  expect(untranslated).toEqual([['other', '{detail}']]);
});

const suspect = notice('suspect', {
  cause: notice('log_write_failed', { detail: 'EIO {slot} $&' }),
});

test.each([
  [notice('catching_up', { slot: 1, goal: 9 }), '正在从槽位 1 追赶到 9'],
  [notice('awaiting_members', { replicas: [2, 3] }), '正在等待副本 2、3。'],
  [suspect, '数据可疑：日志写入失败：EIO {slot} $&；'],
  [withNote(suspect, notice('state_set_aside')), '重新加入；磁盘上的状态数据已损坏'],
  [
    notice('quotas_nearly_full', { count: 2, percent: 80, prefixes: ['a, b', ''] }),
    '“a, b”、整个存储',
  ],
])('the Chinese text of $code does not depend on the English one', (told, chinese) => {
  expect(inChinese({ ...told, text: 'reworded' })).toContain(chinese);
});

test('a code of a later version is shown by its text', () => {
  expect(inChinese({ code: 'later', values: {}, text: 'something new' })).toBe('something new');
});

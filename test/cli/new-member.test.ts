import { expect, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadNewMember } from '../../src/cli/backup/new-member.ts';

test('whoever names no configuration is told how to', () => {
  const settings = { flags: settingsIn(['--replica-id=1']), env: {} };
  const hints = [expect.stringContaining('--config FILE')];
  expect(() => loadNewMember(undefined, settings)).toThrow(expect.objectContaining({ hints }));
  expect(() => loadNewMember('package.json', settings)).toThrow(
    expect.objectContaining({ hints: [] }),
  );
});

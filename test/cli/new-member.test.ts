import { expect, test } from 'vitest';
import { loadNewMember } from '../../src/cli/backup/new-member.ts';

test('whoever names no configuration is told how to', () => {
  const settings = { argv: ['--replica-id=1'], env: {} };
  const hints = [expect.stringContaining('--config FILE')];
  expect(() => loadNewMember(undefined, settings)).toThrow(expect.objectContaining({ hints }));
  expect(() => loadNewMember('package.json', settings)).toThrow(
    expect.objectContaining({ hints: [] }),
  );
});

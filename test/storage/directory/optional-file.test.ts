/** A disk that fails to open a file does not say whether that file exists. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readDecommission } from '../../../src/storage/directory/decommission.ts';
import { readSuspicion } from '../../../src/storage/directory/directory-reader.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

vi.mock('node:fs', { spy: true });

function failNextRead(): void {
  vi.mocked(readFileSync).mockImplementationOnce(() => {
    throw Object.assign(new Error('EIO: i/o error, open'), { code: 'EIO' });
  });
}

test.each([
  ['fenced', readDecommission],
  ['suspect', readSuspicion],
])('an I/O error does not make a healthy directory %s', (_what, read) => {
  const root = temporaryFolder();
  failNextRead();
  expect(read(root)).toBeUndefined();
});

test('a fence that is there still counts after an I/O error', () => {
  const root = temporaryFolder();
  writeFileSync(join(root, 'fenced.json'), '{}');
  failNextRead();
  expect(readDecommission(root)).toBe('damaged');
});

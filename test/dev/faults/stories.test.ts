/** Stories that fail, with a fake `fault` that only records its arguments. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const FAULT = `#!/bin/sh
echo "$*" >> "$0.calls"
case "$1" in leader|url) exit 1 ;; esac
`;

test.each([
  ['clock-disk-power', ['leader', 'heal']],
  ['old-leader', ['url leader', 'heal']],
  ['one-way', ['duplicate 20', 'leader', 'heal']],
])('%s stops at its first error, and heals the cluster', (name, calls) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-story-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync('src/dev/stories', path.join(folder, 'src/dev/stories'), { recursive: true });
  mkdirSync(path.join(folder, 'scripts'));
  writeFileSync(path.join(folder, 'scripts/fault'), FAULT, { mode: 0o755 });
  expect(spawnSync('sh', [path.join(folder, 'src/dev/stories', `${name}.sh`)]).status).toBe(1);
  expect(readFileSync(path.join(folder, 'scripts/fault.calls'), 'utf8').trim().split('\n')).toEqual(
    calls,
  );
});

/** The timers of the shell that ends a program while `synod` is paused. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Watchdog } from '../../src/cli/coordination/watchdog.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';

/** A shell's child loses a SIGTERM that arrives just after the fork. This `sleep` loses all of them. */
const DEAF_SLEEP = `#!/bin/sh
trap '' TERM
: > "$0.started"
PATH=\${PATH#*:} exec sleep "$@"`;

test('a new limit replaces the last one, even if its timer loses a SIGTERM', async () => {
  const program = spawn('sleep', ['100']);
  const sleep = path.join(temporaryFolder(), 'sleep');
  writeFileSync(sleep, DEAF_SLEEP, { mode: 0o755 });
  vi.stubEnv('PATH', `${path.dirname(sleep)}:${process.env['PATH']}`);
  const watchdog = new Watchdog(randomUUID(), 0);
  vi.unstubAllEnvs();
  onTestFinished(() => {
    watchdog.dismiss();
    program.kill();
  });
  watchdog.watch(Number(program.pid));
  watchdog.limit(0, 60_000);
  await eventually(() => existsSync(`${sleep}.started`), 'first timer');
  watchdog.limit(0, 10);
  await eventually(() => program.signalCode !== null, 'end of the program');
  expect(program.signalCode).toBe('SIGKILL');
});

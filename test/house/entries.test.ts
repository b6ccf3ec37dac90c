/** Every script must run until its work is done. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { transform } from 'sucrase';
import { describe, expect, onTestFinished, test } from 'vitest';
import { clusterStatus } from '../../src/dev/processes/replica-status.ts';
import { withinMs } from '../../src/dev/processes/wait.ts';

const ENTRIES = [
  ...readdirSync('scripts').map((name) => path.join('scripts', name)),
  ...['links', 'draw-secret', 'damage-data'].map((name) => `src/dev/${name}.ts`),
  ...readdirSync('src/cli/aliases').map((name) => `src/cli/aliases/${name}`),
  'src/cli/main.ts',
  'src/main.ts',
].filter((file) => file.endsWith('.ts'));

/**
 * When nothing keeps Node alive, it exits with status 0, even if work is left. `runProgram` reports
 * that for the work that it is given, with the help of `src/process/early-end.ts`.
 */
function notAwaited(text: string): readonly string[] {
  return text.match(/^ *(?:void )?(?:main|run)\([^;]*\)\s*\.(?:then|catch|finally)\(/gm) ?? [];
}

describe('a script awaits its work', () => {
  test.each(ENTRIES)('in %s', (file) => {
    expect(notAwaited(readFileSync(file, 'utf8'))).toEqual([]);
  });

  test('the rule finds work that is not awaited', () => {
    expect(notAwaited('run(process.argv.slice(2)).catch(fail);')).toHaveLength(1);
    expect(notAwaited('if (a) {\n  run(parsed)\n    .catch(fail);\n}')).toHaveLength(1);
    expect(notAwaited('await run(process.argv).catch(fail);\nawait main();')).toHaveLength(0);
  });
});

/** The number of timers that keep the process alive. */
function timers(): number {
  return process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;
}

describe('a script whose work cannot end', () => {
  test('fails with a message', () => {
    const source = readFileSync('src/process/early-end.ts', 'utf8');
    const guard = transform(source, { transforms: ['typescript'] }).code;
    const run = (work: string) =>
      spawnSync(
        process.execPath,
        ['--input-type=module', '-e', `${guard}const ended = reportEarlyEnd();${work}ended();`],
        {
          encoding: 'utf8',
        },
      );
    const early = run('await new Promise(() => {});');
    expect(early.stderr).toContain('ended before the work was done');
    expect(early.status).toBe(1);
    expect(run('await Promise.resolve();')).toMatchObject({ status: 0, stderr: '' });
    expect(run('process.exitCode = 2;')).toMatchObject({ status: 2, stderr: '' });
  });

  test('every script with a top-level await has this check', () => {
    const texts = ENTRIES.filter((file) => /^(scripts|src\/dev)/.test(file)).map((file) => ({
      file,
      text: readFileSync(file, 'utf8'),
    }));
    const awaiting = texts.filter(({ text }) => /^ *(?:\S+ = )?await /m.test(text));
    expect(awaiting.length).toBeGreaterThan(5);
    expect(awaiting.filter(({ text }) => !/^await runProgram\(/m.test(text))).toEqual([]);
    const runner = readFileSync('src/process/command-line/program-run.ts', 'utf8');
    expect(runner).toMatch(/ = reportEarlyEnd\(\);$/m);
  });
});

describe('a request to a replica', () => {
  test('keeps the process alive until it is answered or times out', async () => {
    const before = timers();
    const asked = withinMs(20, (signal) => {
      return new Promise((_, reject) =>
        signal.addEventListener('abort', () => reject(signal.reason)),
      );
    });
    expect(timers()).toBe(before + 1);
    await expect(asked).rejects.toThrow('no response within 20 ms');
    expect(await withinMs(60_000, async () => 'answer')).toBe('answer');
  });

  test('ends if the connection is closed at once, as Docker does for a stopped container', async () => {
    const server = createServer((socket) => socket.end());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no port');
    expect(await clusterStatus(`http://127.0.0.1:${address.port}`)).toBeUndefined();
  });
});

/** Each command that a failure prints repeats the run that failed. */
import { hash } from 'node:crypto';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { BackupWorld } from '../../backups/backup-world.ts';
import { runBackups } from '../../command/backups.ts';
import { printFailure } from '../../command/failure.ts';
import { runOne } from '../../command/one.ts';
import { parseOptions } from '../../command/options.ts';
import { runSeed } from '../../command/seed-run.ts';
import { InvariantViolation } from '../../ghost/invariant.ts';
import { World } from '../../world.ts';
import { runWorld } from '../worlds.ts';

let printed = '';

/** Every world runs to its end, and then fails with a text that names all that has happened. */
beforeEach(() => {
  vi.spyOn(process.stdout, 'write').mockImplementation((text) =>
    Boolean((printed += String(text))),
  );
  // oxlint-disable-next-line unbound-method -- it is called with its world
  const { run } = World.prototype;
  vi.spyOn(World.prototype, 'run').mockImplementation(function (this: World) {
    throw new InvariantViolation('I1: agreement', `run ${run.call(this).traceHash}`);
  });
});
afterEach(() => {
  vi.restoreAllMocks();
  printed = '';
});

/** Runs the command in this text. Returns the names of the run that failed, and of its replay. */
async function replay(text: string): Promise<readonly [string, string | undefined]> {
  const [name = expect.unreachable(text)] = /\brun [\da-f]{16,}/.exec(text) ?? [];
  const [, words = ''] = /npm run simulate -- ([\w -]+)/.exec(text) ?? [];
  const request = parseOptions(words.split(' '));
  printed = '';
  if (request.type === 'one') runOne({ ...request, shrinks: false });
  if (request.type === 'backups') await runBackups(request);
  return [name, /\brun [\da-f]{16,}/.exec(printed)?.[0]];
}

test.each([2, 6])('of a test, with seed %i', async (seed) => {
  const failure = await Promise.resolve(seed).then(runWorld).then(JSON.stringify, String);
  const [name, again] = await replay(failure);
  expect(again).toBe(name);
});

test.each(['', '--replicas 1', '--events 500', '--swarm --replicas 1'])(
  'of many seeds, with the options "%s"',
  async (options) => {
    const request = parseOptions(`--seeds 1 ${options}`.trim().split(' '));
    if (request.type !== 'many') throw new Error('these are not the options of many seeds');
    const seed = options.includes('swarm') ? 2 : 6;
    const { failure = expect.unreachable() } = runSeed({
      seed,
      change: request.change,
      isTwice: false,
    });
    printFailure(seed, failure, request.change);
    const [name, again] = await replay(printed);
    expect(again).toBe(name);
  },
);

test('of worlds with backups', async () => {
  // oxlint-disable-next-line unbound-method -- it is called with its world
  const { run } = BackupWorld.prototype;
  vi.spyOn(BackupWorld.prototype, 'run').mockImplementation(async function (this: BackupWorld) {
    await run.call(this);
    throw new Error(`run ${hash('sha1', this.story.join())}`);
  });
  await runBackups({ type: 'backups', from: 2, seeds: 1, isShown: false });
  const [name, again] = await replay(printed);
  expect(again).toBe(name);
});

/** What the tests of the model share. `CHART_SEEDS=1000` runs them with more seeds. */
import { expect } from 'vitest';
import { idsUpTo } from '../../src/kubernetes/release.ts';
import { type Command, ModelRelease } from './model-release.ts';

const SEEDS = idsUpTo(Number(process.env['CHART_SEEDS'] ?? 12));

export async function forEachSeed(story: (release: ModelRelease) => Promise<void>): Promise<void> {
  for (const seed of SEEDS) {
    const release = new ModelRelease(seed);
    try {
      await story(release);
      expect(release.cluster.violations).toEqual([]);
    } catch (cause) {
      throw new Error(`seed ${seed}, after:\n${release.log.slice(-8).join('\n')}`, { cause });
    }
  }
}

export async function succeed(release: ModelRelease, command: Command = {}): Promise<void> {
  expect(await release.helm(command)).toBe('done');
  expectSettled(release, command);
}

export function expectSettled({ api, cluster }: ModelRelease, command: Command): void {
  const ids = idsUpTo(command.replicas ?? 3);
  expect([...cluster.members.keys()].map((id) => cluster.votes(id))).toEqual(ids.map(() => true));
  for (const id of ids)
    expect(cluster.pods.get(id)).toMatchObject({ image: command.image ?? 'a', isServing: true });
  expect(api.record).toMatchObject({ phase: 'running', cluster: cluster.id });
}

export function cutShort(release: ModelRelease, command: Command): Promise<string> {
  return release.helm({ ...command, timeoutSteps: 1 + release.scheduler.below(400) });
}

/** The chart and a cluster that is too old for a rolling upgrade, in the model of model-release.ts. */
import { expect, test } from 'vitest';
import type { ModelCluster } from './model-cluster.ts';
import type { ModelRelease } from './model-release.ts';
import { cutShort, forEachSeed, succeed } from './stories.ts';

const PAUSE = { pauseFor: '0.10.0' };

async function installOld(release: ModelRelease, age: Partial<ModelCluster>): Promise<void> {
  await succeed(release, { image: 'old' });
  Object.assign(release.cluster, age);
}

function podsOf({ cluster }: ModelRelease): readonly unknown[] {
  return [...cluster.pods.values()].map(({ isTerminating, uid }) => [uid, isTerminating]);
}

test.each([
  { age: { level: 8 }, pauseFor: '', why: 'runs at level 8' },
  { age: { level: 8 }, pauseFor: '0.9.0', why: 'runs at level 8' },
  { age: { isAccessOff: true }, pauseFor: '', why: 'has turned access control off' },
])('an upgrade is refused before anything changes: $why', ({ age, pauseFor, why }) =>
  forEachSeed(async (release) => {
    await installOld(release, age);
    const state = () => structuredClone([release.api.set, release.api.record, podsOf(release)]);
    await release.pass(100);
    const before = state();
    expect(await release.helm({ pauseFor })).toContain(why);
    expect(state()).toEqual(before);
  }),
);

test('a cluster with access control off is upgraded with the setting that allows it', () =>
  forEachSeed(async (release) => {
    await installOld(release, { isAccessOff: true });
    await succeed(release, { settings: { listen: { client: { open: true } } } });
    expect(release.api.set?.image).toBe('a');
  }));

test('if the hook finds no ready pod, the Job refuses before it stops one', () =>
  forEachSeed(async (release) => {
    const { api, cluster } = release;
    await installOld(release, { level: 8 });
    const before = podsOf(release);
    const pods = [...cluster.pods.values()];
    const isReady = { get: () => api.set?.image !== 'old', set: () => undefined };
    for (const pod of pods) Object.defineProperty(pod, 'isReady', isReady);
    expect(await release.helm()).toContain('runs at level 8');
    expect([api.set?.image, podsOf(release)]).toEqual(['a', before]);
  }));

test('with pauseFor, an old cluster is upgraded, even if that is interrupted', () =>
  forEachSeed(async (release) => {
    await installOld(release, { level: 6 });
    await cutShort(release, PAUSE);
    await succeed(release, PAUSE);
    expect(release.cluster).toMatchObject({ level: 10, started: [expect.any(String)] });
  }));

test('a pod on a dead node does not keep the others from serving again', () =>
  forEachSeed(async (release) => {
    const { cluster } = release;
    await installOld(release, { level: 8 });
    const { pods } = cluster;
    // No kubelet confirms the end of this pod.
    Object.assign(pods.get(3) ?? {}, { isTerminating: true });
    pods.delete = (id) => id !== 3 && Map.prototype.delete.call(pods, id);
    const isServing = (): boolean => cluster.level === 10 && cluster.viewOf(1).ready;
    await release.helm({ ...PAUSE, endsAt: isServing, timeoutSteps: 5_000 });
    expect(isServing()).toBe(true);
  }));

test('pauseFor stops no cluster that can be upgraded while it serves', () =>
  forEachSeed(async (release) => {
    await installOld(release, {});
    await succeed(release, PAUSE);
    expect(release.log.join()).not.toContain('stopping all replicas');
  }));

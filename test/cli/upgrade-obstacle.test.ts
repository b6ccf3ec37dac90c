import { expect, test } from 'vitest';
import { upgradeObstacle, type UpgradeView } from '../../src/cli/cluster/upgrade-obstacle.ts';

const [OLD, NEW] = ['0.9.0', '0.10.0'];

/** What replica 1 says, among voters of these versions. */
function viewOf(level: number, versions: readonly string[], more: object = {}): UpgradeView {
  const members = versions.map(
    (version, at) => ({ id: at + 1, role: 'voter', reachable: true, version }) as const,
  );
  return { replica: 1, ready: true, level, quorums: { phase1: 2, phase2: 2 }, members, ...more };
}

test.each<[string, readonly UpgradeView[], RegExp]>([
  ['level 8', [viewOf(8, [OLD, OLD, OLD])], /at level 8/],
  ['a first replica that waits', [viewOf(1, []), viewOf(8, [OLD, OLD, NEW])], /at level 8/],
  ['no leader', [viewOf(8, [OLD, OLD, OLD], { ready: false })], /at level 8/],
  ['0.1.0', [viewOf(1, ['0.1.0'], { level: undefined, quorums: undefined })], /at level 1/],
])('a rolling upgrade is impossible with %s', (_, views, why) => {
  expect(upgradeObstacle(views)).toMatch(why);
});

test.each<[string, readonly UpgradeView[]]>([
  ['level 9', [viewOf(9, [OLD, OLD, OLD])]],
  ['a replica that raises the level', [viewOf(8, [NEW, NEW, NEW], { ready: false })]],
  ['a machine that was down', [viewOf(8, [OLD], { ready: false }), viewOf(10, [NEW, NEW, OLD])]],
])('a rolling upgrade is possible with %s', (_, views) => {
  expect(upgradeObstacle(views)).toBeUndefined();
});

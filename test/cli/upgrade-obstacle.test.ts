import { expect, test } from 'vitest';
import {
  openReplicas,
  upgradeObstacle,
  type UpgradeView,
} from '../../src/cli/cluster/upgrade-obstacle.ts';

const [OLD, NEW] = ['0.8.0', '0.9.0'];
const MIGRATING = { warningCodes: [{ code: 'state_migration', values: {}, text: '' }] };

/** What replica 1 says, among voters of these versions. */
function viewOf(level: number, versions: readonly string[], more: object = {}): UpgradeView {
  const members = versions.map(
    (version, at) => ({ id: at + 1, role: 'voter', reachable: true, version }) as const,
  );
  return { replica: 1, ready: true, level, quorums: { phase1: 2, phase2: 2 }, members, ...more };
}

test.each<[string, readonly UpgradeView[], RegExp]>([
  ['level 7', [viewOf(7, [OLD, OLD, OLD])], /at level 7/],
  ['a first replica that waits', [viewOf(1, []), viewOf(7, [OLD, OLD, NEW])], /at level 7/],
  ['no leader', [viewOf(7, [OLD, OLD, OLD], { ready: false })], /at level 7/],
  ['0.1.0', [viewOf(1, ['0.1.0'], { level: undefined, quorums: undefined })], /at level 1/],
  ['a migration', [viewOf(8, [OLD, OLD, NEW]), viewOf(8, [OLD, OLD], MIGRATING)], /migration/],
])('a rolling upgrade is impossible with %s', (_, views, why) => {
  expect(upgradeObstacle(views)).toMatch(why);
});

test.each<[string, readonly UpgradeView[]]>([
  ['level 8', [viewOf(8, [OLD, OLD, OLD])]],
  ['a replica that raises the level', [viewOf(7, [NEW, NEW, NEW], { ready: false })]],
  ['a machine that was down', [viewOf(7, [OLD], { ready: false }), viewOf(9, [NEW, NEW, OLD])]],
  ['a migration beside a new quorum', [viewOf(8, [OLD, NEW, NEW], MIGRATING)]],
])('a rolling upgrade is possible with %s', (_, views) => {
  expect(upgradeObstacle(views)).toBeUndefined();
});

test.each([
  [OLD, ['tls.client', 'adminTokenFile'], [1]],
  [OLD, ['adminTokenFile'], [1]],
  [OLD, ['tls.client'], []],
  [NEW, ['adminTokenFile'], []],
])('a port of %s without %j keeps %j from starting', (version, settings, ids) => {
  const warningCodes = [{ code: 'port_open', values: { settings }, text: '' }];
  expect(openReplicas([viewOf(8, [version, NEW, NEW], { warningCodes })])).toEqual(ids);
});

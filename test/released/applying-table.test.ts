/**
 * The frozen table applies each unapplied slot of the killed clusters as their own releases did. If
 * any of its rules began at another level, they would show it.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { rulesAt } from '../../src/levels/applying-table.ts';
import { type Level, levelOf } from '../../src/paxos/cluster-level.ts';
import { Replay } from '../../src/recovery/replay.ts';
import { Forks } from '../../src/repair/forks.ts';
import { assert } from '../../src/runtime/assert.ts';
import { openLevelDatabase } from '../../src/storage/database/level-database.ts';
import { fillState } from '../../src/storage/directory/new-state.ts';
import type { Authors, State } from '../../src/storage/state/state.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { unpack } from './archive.ts';
import { LAST_RELEASE } from './releases.ts';
import { LAST_KEY } from './unapplied/client-view.ts';
import { CLUSTERS, type Expected, expectedOf, FOLDER } from './unapplied/clusters.ts';
import { type KilledCluster, readKilled } from './unapplied/killed-cluster.ts';

/** A planted bug: the rule holds from another level. */
interface Bug {
  readonly rule: string;
  readonly from: Level;
}

const planted = vi.hoisted((): { bug?: Bug | undefined } => ({}));

vi.mock(import('../../src/levels/applying-table.ts'), async (importOriginal) => {
  const table = await importOriginal();
  return {
    ...table,
    rulesAt: (level: Level) => {
      const { bug } = planted;
      return { ...table.rulesAt(level), ...(bug && { [bug.rule]: level >= bug.from }) };
    },
  };
});

/** Each bug changes one level beside a rule's boundary, and the cluster of that level must show it. */
const BUGS = Array.from({ length: LAST_RELEASE.level - 1 }, (_, at) => at + 2).flatMap((level) => {
  const before = new Map(Object.entries(rulesAt(level - 1)));
  return Object.entries(rulesAt(level))
    .filter(([rule, holds]) => holds !== before.get(rule))
    .flatMap(([rule]) => [
      { rule, from: 1, cluster: `level-${level - 1}` },
      { rule, from: level + 1, cluster: `level-${level}` },
    ]);
});

const unused = () => expect.unreachable('the lineage needs no peers');

function forksOf(state: State, firstLevel: Level): Forks {
  const { membership } = state.epoch;
  return new Forks({
    self: 1,
    start: { lineage: state.lineage, level: membership ? levelOf(membership) : firstLevel },
    core: unused,
    clock: { nowMs: unused },
    validMs: unused,
    observe: unused,
    onLost: unused,
  });
}

function authorsOf(state: State, revision: number): Promise<Authors> {
  return new Promise((resolve, reject) => {
    state.authors({ revisions: [revision] }, (error, authors) =>
      error ? reject(error) : resolve(authors),
    );
  });
}

/** Applies the slots, up to the first result that is not the release's. */
async function firstDifference(
  { chosen, firstLevel, read }: KilledCluster,
  { slots, view }: Expected,
) {
  const { best } = read;
  assert(best !== undefined, 'a state is whole');
  const database = await openLevelDatabase(temporaryFolder());
  onTestFinished(() => database.close());
  const state = await fillState(database, best.identity, { items: best.items(), meta: best.meta });
  const [replay, forks] = [new Replay(state, firstLevel), forksOf(state, firstLevel)];
  for (const [at, { command, slot }] of chosen.entries()) {
    forks.chosen(slot, command);
    await replay.apply(slot, command);
    const { ballot, hash, revision, timeMs } = state;
    const found = { slot, revision, timeMs, ballot, lineage: forks.lineage?.hash, hash };
    // A legacy store has no hash to compare.
    const expected = { lineage: undefined, hash, ...slots[at] };
    if (!isDeepStrictEqual(found, expected)) return { found, expected };
  }
  // The hash leaves out the authors.
  const found = [...(await authorsOf(state, view.revision)).values()].map(({ name }) => name);
  const expected = view.history[LAST_KEY]?.authors;
  return isDeepStrictEqual(found, expected) ? undefined : { found, expected };
}

it('every rule has planted bugs', () => {
  const rules = Object.entries(rulesAt(LAST_RELEASE.level)).flatMap(([rule, holds]) =>
    holds ? rule : [],
  );
  expect(new Set(BUGS.map(({ rule }) => rule))).toEqual(new Set(rules));
});

describe.each(CLUSTERS)('%s', { timeout: 60_000 }, (cluster) => {
  const expected = expectedOf(cluster);
  let folder: string;
  let killed: KilledCluster;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'synod-test-'));
    unpack(`${FOLDER}/${cluster}.tar.br`, folder);
    killed = await readKilled(folder);
  });
  afterAll(async () => {
    await killed.close();
    rmSync(folder, { recursive: true });
  });

  it('each slot gives the state that the release had', async () => {
    expect(killed.chosen.map(({ slot }) => slot)).toEqual(expected.slots.map(({ slot }) => slot));
    expect(await firstDifference(killed, expected)).toBeUndefined();
  });

  it.for(BUGS.filter((bug) => bug.cluster === cluster))(
    'shows if $rule holds from level $from',
    async (bug) => {
      planted.bug = bug;
      onTestFinished(() => void (planted.bug = undefined));
      expect(await firstDifference(killed, expected)).toBeDefined();
    },
  );
});

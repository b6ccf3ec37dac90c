/** The clients of a cluster that is upgraded: a load, watches, and every feature. */
import { expect } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { ClientLoad } from '../support/client-load.ts';
import type { KvClient } from '../support/client.ts';
import { caughtUp, clientsOf } from '../support/cluster.ts';
import { expectNothingLost } from '../support/load-checks.ts';
import type { Acknowledged } from '../support/write-workload.ts';
import { callerOf } from './caller.ts';
import { ETCD_FEATURES } from './features/etcd.ts';
import type { Checks, Visit } from './features/feature.ts';
import { KEY_FEATURES } from './features/keys.ts';
import { LEASE_FEATURES } from './features/leases.ts';
import { MEMBER_FEATURES } from './features/members.ts';
import { PROGRAM_FEATURES } from './features/programs.ts';
import { TEAM_FEATURES } from './features/teams.ts';
import { libraryOf, LIMIT_MS, type Site, TODAY, untilReady } from './site.ts';
import { startWatches } from './watches.ts';

const FEATURES = [
  ...KEY_FEATURES,
  ...LEASE_FEATURES,
  ...TEAM_FEATURES,
  ...ETCD_FEATURES,
  ...PROGRAM_FEATURES,
  ...MEMBER_FEATURES,
];
const CLIENTS = 8;
/** How many operations of each kind come before, during and after a step. */
export const OPERATIONS = 30;

export class Usage {
  readonly #site: Site;
  readonly #clients: readonly KvClient[];
  readonly #checks: Checks[] = [];
  readonly #acknowledged: Acknowledged[] = [];
  #expectWatched: (() => Promise<void>) | undefined;
  #steps = 0;

  constructor(site: Site) {
    this.#site = site;
    this.#clients = clientsOf(site.cluster, site.access);
  }

  /** Begins to use all features. */
  async begin(): Promise<void> {
    const site = this.#site;
    for (const { begin } of FEATURES) {
      this.#checks.push(await begin(callerOf(site, site.cluster.replica(1)), site));
    }
    await caughtUp(site.cluster);
  }

  /** Takes a step under load, and then checks everything that is in use. */
  async during(changed: ReplicaProcess, step: (load: ClientLoad) => Promise<void>): Promise<void> {
    const [{ cluster }, clients] = [this.#site, this.#clients];
    this.#expectWatched ??= await startWatches(this.#site);
    this.#steps += 1;
    const name = `step-${this.#steps}`;
    const load = new ClientLoad(clients, `${name}/`, CLIENTS);
    await load.progress(OPERATIONS);
    await step(load);
    await untilReady(this.#site);
    await Promise.all([this.#useFeatures(changed, name), load.progress(OPERATIONS)]);
    await load.stop();
    await expectNothingLost({ cluster, clients, load, name, operations: OPERATIONS });
    this.#acknowledged.push(...load.writes.acknowledged);
    await Promise.all([this.#expectWatched(), expectEqualStates(cluster)]);
  }

  /** The acknowledged writes of all steps that the replica lacks. */
  async lossesAt(replica: ReplicaProcess): Promise<readonly Acknowledged[]> {
    const store = await libraryOf(this.#site, TODAY, [replica]);
    const items = await store.list('w/', { consistency: 'local' }).toArray();
    const held = new Set(items.map(({ key, revision, text }) => `${key} ${revision} ${text}`));
    return this.#acknowledged.filter(
      ({ key, revision, value }) => !held.has(`${key} ${revision} ${value}`),
    );
  }

  async #useFeatures(changed: ReplicaProcess, step: string): Promise<void> {
    const visitOf = (replica: ReplicaProcess): Visit => ({
      replica,
      call: callerOf(this.#site, replica),
      name: `${step}-at-${replica.id}`,
    });
    const visits = this.#site.cluster.replicas.map(visitOf);
    // A ready replica may still need a snapshot, which would leave the result of a write unknown.
    for (const { call } of visits) await call('GET kv/none', '404 key_not_found');
    await Promise.all(
      this.#checks.map(async ({ atChanged, atEach }) => {
        if (atEach !== undefined) await Promise.all(visits.map(atEach));
        await atChanged?.(visitOf(changed));
      }),
    );
  }
}

async function expectEqualStates(cluster: ReplicaCluster): Promise<void> {
  for (const replica of cluster.replicas) {
    const hashes = async (): Promise<readonly unknown[] | undefined> => {
      const members = (await replica.status())?.members ?? [];
      const slots = new Set(members.map(({ appliedUpTo }) => appliedUpTo));
      const isKnown = members.every(({ stateHash }) => stateHash?.length === 16);
      return slots.size === 1 && isKnown ? members.map((one) => one.stateHash) : undefined;
    };
    const what = `hashes of one slot at replica ${replica.id}`;
    expect(new Set(await waitFor(hashes, { what, limitMs: LIMIT_MS })).size).toBe(1);
    expect(replica.wholeLog()).not.toContain('its state differs');
  }
}

/** Patroni with three PostgreSQL servers, on the JSON side of the etcd port. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import {
  allHaveRows,
  type Member,
  missingForPatroni,
  primaryOf,
  startMembers,
  TIMES,
} from './patroni-members.ts';
import { addressesOf, type Part } from './sandbox.ts';

const MS_PER_S = 1000;
const WRITE_EVERY_MS = 500;

export const PATRONI: Part = {
  missing: missingForPatroni,
  async run(sandbox) {
    const cluster = await sandbox.startSynod();
    const members = await startMembers(sandbox, addressesOf(cluster));
    let rows = 0;
    const write = async (primary: Member): Promise<void> => {
      await primary.sql(`insert into orders values (${rows})`);
      rows += 1;
    };

    await sandbox.checks.runInOrder({
      async 'Patroni elects a primary, and two replicas follow it'() {
        const primary = await primaryOf(members);
        await primary.sql('create table orders (id int)');
        await write(primary);
        await allHaveRows(members, rows);
      },
      async "Patroni keeps its primary while Synod's leader is killed"() {
        const primary = await primaryOf(members);
        const { timeline } = await primary.standing();
        await (await cluster.leader()).kill();
        // Past the time in which the leader key would run out without a renewal.
        const seconds = TIMES.ttl + 2 * TIMES.loop_wait;
        const [untilMs, before] = [performance.now() + seconds * MS_PER_S, rows];
        while (performance.now() < untilMs) {
          await write(primary);
          await pause(WRITE_EVERY_MS);
        }
        assert.ok(await primary.isPrimary(), 'the primary has lost the leader key');
        assert.equal((await primary.standing()).timeline, timeline);
        assert.doesNotMatch(primary.log, /demot/i);
        await allHaveRows(members, rows);
        return `${rows - before} writes in ${seconds} s, and none failed`;
      },
      async 'Patroni promotes a replica after the primary is killed'() {
        const old = await primaryOf(members);
        const others = members.filter((one) => one !== old);
        const startMs = performance.now();
        await old.kill();
        const primary = await primaryOf(others);
        const seconds = Math.round((performance.now() - startMs) / MS_PER_S);
        await write(primary);
        await allHaveRows(others, rows);
        return `after ${seconds} s with a ttl of ${TIMES.ttl} s; all ${rows} rows are there`;
      },
    });
  },
};

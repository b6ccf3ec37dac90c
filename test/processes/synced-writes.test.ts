/**
 * No PUT is answered before an `fdatasync` on a quorum. `strace` shows this from outside.
 *
 * A client sends one PUT after another to the leader, each with a unique key and value. A replica
 * counts for a PUT if this text was in a `write` to its acceptor's log, and an `fdatasync` of that
 * file began after the `write` had returned, and succeeded before the leader began to `write` the
 * answer. All times come from `strace`, which stops the thread while it reads the clock of the
 * machine.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

import { clientOf, clientsOf, startCluster } from '../support/cluster.ts';
import { buildMutant } from '../support/mutant-build.ts';
import {
  hasStrace,
  readEndedTrace,
  type SystemCall,
  traceFile,
  tracing,
} from '../support/syscall-trace.ts';
import { SYNC_OFF } from '../support/mutations.ts';

const PUTS = 200;
const QUORUM = 2;
const DIGITS = 6;
const CALLS = 'read,readv,recvfrom,recvmsg,write,writev,sendto,sendmsg,fdatasync,fsync';
/** How much of the data of a call is traced. A log record with a key and value is shorter. */
const TEXT_BYTES = 1_024;

const straceMissing = !hasStrace();
if (straceMissing) console.error('SKIPPED: strace is missing, so no synced writes were counted');

interface AnsweredPut {
  readonly text: string;
  /** When the leader began to write the response. */
  readonly answeredAt: number;
}

describe.skipIf(straceMissing)('an answered PUT', () => {
  it('was synced to the logs of a quorum before its response was sent', async () => {
    const counts = await countSyncs();
    expect(counts).toHaveLength(PUTS);
    expect(counts.filter((count) => count < QUORUM)).toEqual([]);
    const all = counts.filter((count) => count === 3).length;
    console.log(`${PUTS} PUTs: each synced by at least ${QUORUM} replicas, ${all} by all three`);
  });

  it('does not count as synced if the replicas do not sync', async () => {
    const counts = await countSyncs(buildMutant(SYNC_OFF));
    expect(counts).toHaveLength(PUTS);
    expect(counts.filter((count) => count >= QUORUM)).toEqual([]);
  });
});

/** For each PUT, how many replicas synced their log before its response. */
async function countSyncs(main?: string): Promise<readonly number[]> {
  const directory = mkdtempSync(join(tmpdir(), 'synod-synced-writes-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const wrap = tracing(directory, { calls: CALLS, textBytes: TEXT_BYTES });
  const options = { directory, wrap, ...(main === undefined ? {} : { main }) };
  const cluster = await startCluster(options);
  const leader = await cluster.leader();
  const client = clientOf(clientsOf(cluster), leader);
  for (let put = 0; put < PUTS; put += 1) {
    // Written twice, because LevelDB may split a record at the end of a block.
    const text = `synced-${String(put).padStart(DIGITS, '0')}`;
    expect(await client.put(text, text)).toMatchObject({ type: 'ok', status: 201 });
  }
  await cluster.kill();
  const logs: (readonly SystemCall[])[] = [];
  let answered: readonly AnsweredPut[] = [];
  for (const { id, child, plan } of cluster.replicas) {
    const calls = await readEndedTrace(traceFile(directory, id), child.pid);
    logs.push(calls.filter(({ path }) => path.startsWith(`${join(plan.directory, 'log')}/`)));
    if (id === leader.id) answered = answersIn(calls);
  }
  return answered.map((put) => logs.filter((log) => isSyncedIn(log, put)).length);
}

function isSyncedIn(log: readonly SystemCall[], { text, answeredAt }: AnsweredPut): boolean {
  return log.some(
    (write) =>
      write.name.includes('write') &&
      write.rest.includes(text) &&
      log.some(
        (sync) =>
          (sync.name === 'fdatasync' || sync.name === 'fsync') &&
          sync.path === write.path &&
          sync.result === 0 &&
          sync.beganAt >= (write.returnedAt ?? Infinity) &&
          (sync.returnedAt ?? Infinity) <= answeredAt,
      ),
  );
}

/** The PUTs that the leader received, with their answers. */
function answersIn(calls: readonly SystemCall[]): readonly AnsweredPut[] {
  const answered: AnsweredPut[] = [];
  const asked = new Map<string, string>();
  for (const { path, rest, beganAt } of calls) {
    const text = /PUT \/v1\/kv\/(synced-[0-9]+) /.exec(rest)?.[1];
    const open = asked.get(path);
    if (text !== undefined) {
      asked.set(path, text);
    } else if (open !== undefined && rest.includes('HTTP/1.1 201')) {
      answered.push({ text: open, answeredAt: beganAt });
      asked.delete(path);
    }
  }
  return answered;
}

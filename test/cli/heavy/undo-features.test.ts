/** `undo` and `rollback` where they meet quotas and etcd's locks. */
import { beforeEach, describe, expect, test } from 'vitest';
import { rollback } from '../../../src/cli/keys/undo/rollback.ts';
import { undo } from '../../../src/cli/keys/undo/undo.ts';
import { type Client, connect } from '../../../src/client/client.ts';
import { atomicLimits, type Send } from '../../../src/client/atomic-limits.ts';
import { batchesOf, undoSteps, writeBatch } from '../../../src/client/undo.ts';
import { CONTENT_TYPE } from '../../../src/etcd/keys.ts';
import { contenderKey } from '../../../src/etcd/locks/queue-keys.ts';
import { order } from '../../http/access/tokens.ts';
import { type HttpFixture, startHttp } from '../../http/http-fixture.ts';
import { run } from '../undo-commands.ts';

let http: HttpFixture;
let store: Client;

beforeEach(async () => {
  http = await startHttp({ drainMs: 50, transactionParts: 1000 });
  store = connect(http.url);
  return () => http.server.close();
});

const send: Send = (call) => store.send(call);
const newest = (): number => http.replica.store.revision;

/** The ways to go back to a revision. Each returns a status and what it has to say. */
const WAYS = {
  rollback: (to: number) => run({ endpoints: http.url }, rollback, 'q/', { to: `${to}` }),
  undo: (to: number) => run({ endpoints: http.url }, undo, `${to + 1}..now`, {}),
  async 'the plan of /v1/undo, written in its order'(to: number): Promise<string> {
    const skips: string[] = [];
    const steps = undoSteps(send, to + 1, { to: newest() });
    for await (const batch of batchesOf(
      steps,
      await atomicLimits(send),
      ({ event }, why) => event === 'conflict' && skips.push(why),
    ))
      await writeBatch(send, batch, () => undefined);
    return `${skips.length > 0 ? 4 : 0}: ${skips.join()}`;
  },
};

async function putMany(prefix: string, length: number, value: string): Promise<void> {
  const puts = Array.from({ length }, (_, at) => ({ op: 'put', key: prefix + at, value }));
  while (puts.length > 0) await store.kv.txn(`{"then":${JSON.stringify(puts.splice(0, 100))}}`);
}

async function contents(): Promise<readonly string[]> {
  const { items } = await store.kv.range({ prefix: 'q/' }, { limit: 1000 });
  return items.map(({ key, lease, value }) => `${key} ${value} ${lease}`);
}

describe.each(Object.entries(WAYS))('%s', (_, goBack) => {
  test('goes from a full quota of 1,000 keys back to 300', async () => {
    await store.quotas.set('q/', { maxKeys: 1000, maxBytes: null });
    await putMany('q/a', 300, 'good');
    const [revision, before] = [newest(), await contents()];
    await store.kv.deleteRange({ prefix: 'q/' });
    await putMany('q/z', 990, 'junk');
    // These keys appear twice in the history, and must not be deleted for their second change.
    await putMany('q/a', 10, '');
    expect(await goBack(revision)).toMatch(/^0: /);
    expect(await contents()).toEqual(before);
  });

  test('shortens values before it lengthens others, at a full quota of bytes', async () => {
    await putMany('q/a', 500, 'long value');
    await putMany('q/z', 500, '');
    const [revision, before] = [newest(), await contents()];
    await store.quotas.set('q/', { maxKeys: 1000, maxBytes: null });
    const maxBytes = http.replica.quotas().get('q/')?.bytes ?? 0;
    await store.quotas.set('q/', { maxKeys: null, maxBytes });
    await putMany('q/a', 500, '');
    await putMany('q/z', 500, 'long value');
    expect(await goBack(revision)).toMatch(/^0: /);
    expect(await contents()).toEqual(before);
  });

  test('leaves a released lock and election free, and brings other leased keys back', async () => {
    await order(http.replica, { type: 'leaseGrant', ttlMs: 3_600_000, lease: 171 });
    const put = (key: string, value: string, contentType = CONTENT_TYPE) =>
      store.kv.put(Buffer.from(key, 'latin1'), value, { lease: '171', contentType });
    await put('q/worker/171', 'decimal');
    await put('q/worker/cab', 'longer');
    await put('q/worker/ab', 'not from etcd', 'text/plain');
    const others = await contents();
    await put(contenderKey('q/lock/', 171), '');
    await put(contenderKey('q/\xff/', 171), '');
    await put(contenderKey('q/election/', 171), 'leader');
    const revision = newest();
    await store.kv.deleteRange({ prefix: 'q/' });
    expect(await goBack(revision)).toMatch(/^4: (.*(released|must take again)){3}/s);
    expect(await contents()).toEqual(others);
  });
});

import { describe, expect, it } from 'vitest';
import type { Entry } from '../../../../src/storage/database/database.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import type { StateView } from '../../../../src/storage/state/state-view.ts';
import { flush, openState } from '../../calls.ts';
import { IDENTITY, put } from '../../records.ts';

interface Part {
  readonly entries: readonly Entry[];
  readonly more: boolean;
}

function read(view: StateView, after: Uint8Array | undefined, maxBytes: number): Promise<Part> {
  return new Promise((resolve, reject) => {
    view.read(after, maxBytes, (error, part) => {
      if (error === undefined) resolve(part);
      else reject(error);
    });
  });
}

describe('a view of the state', () => {
  it('skips many later keys in a few scans, even when its part is nearly full', async () => {
    let scans = 0;
    const database = new MemoryDatabase({
      fail: (operation) => {
        if (operation === 'scan') scans += 1;
        return undefined;
      },
    });
    const store = await openState(database, IDENTITY);
    store.apply({ slot: 1, timeMs: 1, revisions: [put('a', 'x'.repeat(100), 1)] });
    await flush(store);
    const view = store.openView();
    if (view === undefined) throw new Error('there is no state');
    const later = Array.from({ length: 1_000 }, (_, at) => put(`b${at}`, 'y', 2).writes).flat();
    store.apply({ slot: 2, timeMs: 2, revisions: [{ revision: 2, writes: later }] });
    await flush(store);

    scans = 0;
    let records = 0;
    let after: Uint8Array | undefined;
    for (let more = true; more;) {
      const part = await read(view, after, 100);
      ({ more } = part);
      after = part.entries.at(-1)?.[0];
      records += part.entries.length;
    }
    view.close();
    // A list of changes, the item, and the meta record.
    expect(records).toBe(3);
    expect(scans).toBeLessThan(20);
  });
});

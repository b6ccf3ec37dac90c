/** Fetches of slots do not share a link, and get through one that cuts long responses. */
import { expect, test } from 'vitest';
import { ChosenFetcher } from '../../../src/replica/log/chosen-fetcher.ts';
import type { Network } from '../../../src/transport/network.ts';

/** Slot `n` is the core's write number `n`. `awaited` collects the write that each fetch needs. */
function fetcherOf(awaited: number[] = []) {
  const calls: Parameters<Network['fetchChosen']>[] = [];
  const network: Pick<Network, 'fetchChosen'> = { fetchChosen: (...call) => void calls.push(call) };
  const fetcher = new ChosenFetcher({
    forks: { learnable: (proposals) => proposals },
    network,
    commit: {
      hold(after, release) {
        awaited.push(after);
        release();
      },
    },
    catchUpBytes: 64,
    isStopped: () => false,
    post() {},
  });
  return (to: number, from: number) => {
    fetcher.request(to, { epoch: 1, from }, from - 1);
    const call = calls.pop();
    if (call === undefined) throw new Error('nothing was requested');
    const [, { maxBytes }, done, progress] = call;
    return { maxBytes, done, progress: () => progress?.() };
  };
}

test('only the first response to start arriving continues, while its slots are needed', () => {
  const fetch = fetcherOf();
  const [first, second] = [fetch(1, 5), fetch(2, 5)];
  expect([first.progress(), second.progress(), first.progress()]).toEqual([true, false, true]);
  const later = fetch(2, 6);
  expect([first.progress(), later.progress()]).toEqual([false, true]);
});

test('responses are shorter after one was cut off, until the replica has caught up', () => {
  const fetch = fetcherOf();
  fetch(1, 5).done(undefined);
  const cut = fetch(1, 5);
  cut.progress();
  cut.done(undefined);
  const short = fetch(1, 5);
  short.done({ type: 'chosenSlots', chosenUpTo: 4, proposals: [] });
  expect([cut.maxBytes, short.maxBytes, fetch(1, 5).maxBytes]).toEqual([64, 16, 64]);
});

test('no more than 4 MiB are fetched ahead of the log on disk', () => {
  const awaited: number[] = [];
  const fetch = fetcherOf(awaited);
  const command = { type: 'batch', timeMs: 1, bytes: new Uint8Array(1024 * 1024) } as const;
  for (let slot = 1; slot <= 8; slot += 1) {
    const proposals = [{ epoch: 1, slot, ballot: { round: 1, leader: 1 }, command }];
    fetch(1, slot).done({ type: 'chosenSlots', chosenUpTo: 99, proposals });
  }
  expect(awaited).toEqual([0, 0, 0, 0, 2, 2, 4, 4]);
});

/** Fetches of slots do not share a link, and get through one that cuts long responses. */
import { expect, test } from 'vitest';
import { ChosenFetcher } from '../../src/replica/chosen-fetcher.ts';
import type { Network } from '../../src/transport/network.ts';

function fetcherOf() {
  const calls: Parameters<Network['fetchChosen']>[] = [];
  const network: Pick<Network, 'fetchChosen'> = { fetchChosen: (...call) => void calls.push(call) };
  const fetcher = new ChosenFetcher({
    network,
    catchUpBytes: 64,
    isStopped: () => false,
    post() {},
  });
  return (to: number, from: number) => {
    fetcher.request(to, { epoch: 1, from });
    const [, { maxBytes }, done, progress] = calls.pop() ?? expect.fail('nothing was requested');
    return { maxBytes, done, progress: () => progress?.() };
  };
}

test('only the first response that begins to arrive goes on, while its slots are needed', () => {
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

import { expect, test, vi } from 'vitest';
import { CalmWorld } from '../../../../replica/calm-world.ts';
import type { NetworkObserver } from '../../network/requests.ts';

test('a fetch that is in flight when the observer changes is checked by the new one', () => {
  const world = new CalmWorld();
  const portOf = vi.spyOn(world.network, 'portOf');
  world.start();
  const [before, after] = [vi.spyOn(world.ghost, 'served'), vi.fn<NetworkObserver['served']>()];
  let isAnswered = false;
  const request = { epoch: 1, from: 1, maxBytes: 1_000 };
  portOf.mock.results[0]?.value.fetchChosen(2, request, () => (isAnswered = true));
  world.network.observeWith({ sent: () => undefined, served: after });
  world.until(() => isAnswered, 'the answer');
  // The old observer has missed whatever was chosen since, and would take it for a violation.
  expect(before).not.toHaveBeenCalled();
  expect(after).toHaveBeenCalledWith(2, [expect.objectContaining({ slot: 1 })]);
});

import { expect, test, vi } from 'vitest';
import type { Effect } from '../../src/paxos/effects.ts';
import { NO_KNOWN_WRITES } from '../../src/transport/network.ts';
import { Cores } from '../paxos/cores.ts';
import { CalmWorld } from '../replica/calm-world.ts';

const ballot = { round: 1, leader: 1 };
const command = { type: 'noop', timeMs: 0, ballot } as const;
const vote = { epoch: 1, ballot, slot: 1, command };
const prepare = { type: 'prepare', epoch: 1, ballot, from: 1 } as const;

function noticesOf(effects: readonly Effect[]) {
  return effects.flatMap((one) => (one.type === 'alarm' ? one.reasonCode : []));
}

test('each alarm of the core has a code and its values', () => {
  const cores = new Cores({ replicas: 3 });
  const round = 2 ** 40;
  const membership = { ...cores.next(1, [1, 2, 3]), epoch: 3 };
  const stop = { type: 'stop', timeMs: 0, membership } as const;
  const proposals = [{ ...vote, command: { ...command, timeMs: 1 } }];
  const effects = [
    ...cores.inject(2, 3, prepare),
    ...cores.inject(1, 3, { ...prepare, ballot: { round, leader: 1 } }),
    ...cores.inject(1, 3, { type: 'accept', chosenUpTo: 0, ...vote, command: stop }),
    ...cores.inject(1, 3, { type: 'accept', chosenUpTo: 0, ...vote }),
    ...cores.input(3, { type: 'fetched', from: 2, proposals }),
  ];
  expect(noticesOf(effects)).toMatchObject([
    { code: 'foreign_ballot' },
    { code: 'ballot_too_high', values: { round } },
    { code: 'invalid_accept', values: { detail: expect.stringContaining('epoch') } },
    { code: 'other_history', values: { slot: 1 } },
  ]);
});

test("a replica's event has the code beside the text", () => {
  const world = new CalmWorld().start();
  const event = vi.spyOn(world.ghost, 'event').mockReturnValue(undefined);
  world.host(3).peers.onMessage(2, prepare, NO_KNOWN_WRITES);
  world.runMs(100);
  expect(event).toHaveBeenCalledWith(3, {
    type: 'alarm',
    from: 2,
    reason: 'used the ballot of another replica',
    reasonCode: expect.objectContaining({ code: 'foreign_ballot' }),
  });
});

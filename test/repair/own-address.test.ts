import { expect, test } from 'vitest';
import { OwnAddress } from '../../src/repair/own-address.ts';
import { membershipOf } from '../replica/membership/statuses.ts';

test('a replica probes its own address every 2 seconds, and finds out that it is a copy', () => {
  const probedAtMs: number[] = [];
  const errors: string[] = [];
  let nowMs = 0;
  const own = new OwnAddress({
    self: 1,
    directory: { incarnation: 'disk 1', latest: membershipOf('vvv') },
    clock: { nowMs: () => nowMs },
    network: {
      probe: (_, done) => {
        probedAtMs.push(nowMs);
        const incarnation = nowMs < 4_000 ? 'another' : 'disk 1';
        done({ incarnation, clusterId: 'ours', version: '', disk: 'ok', wallMs: 0 });
      },
    },
    onCopy: ({ message }) => errors.push(message),
  });
  for (; nowMs < 5_000; nowMs += 500) own.tick();
  expect(probedAtMs).toEqual([0, 2_000, 4_000]);
  expect(errors).toEqual([expect.stringContaining('this data directory is a copy')]);
});

/** An operator's order gets exactly one answer before its replica shuts down. */
import { expect, test } from 'vitest';
import type {
  RequestedChange,
  MembershipOutcome,
} from '../../../../../src/transport/membership-request.ts';
import { OpenMembershipRequests } from '../../faults/membership-changes.ts';

type Done = (outcome: MembershipOutcome) => void;

const GIVEN = { order: { type: 'remove', id: 2 }, dryRun: false } as const;
const CLOSING: MembershipOutcome = { type: 'notApplied', reason: 'closing' };

class Asked {
  readonly waiting: Done[] = [];

  changeMembership(_order: RequestedChange, _dryRun: boolean, done: Done): void {
    this.waiting.push(done);
  }
}

test('an unanswered order is noticed when its replica has shut down', () => {
  const orders = new OpenMembershipRequests();
  const [host, other] = [new Asked(), new Asked()];
  const outcomes: MembershipOutcome[] = [];
  for (const asked of [host, host, other]) orders.give(asked, GIVEN, (o) => outcomes.push(o));
  host.waiting[0]?.(CLOSING);
  expect(outcomes).toEqual([CLOSING]);
  expect(() => orders.hasShutDown(host)).toThrow(
    'L2: a replica answers its orders before it shuts down',
  );
  host.waiting[1]?.(CLOSING);
  orders.hasShutDown(host);
  orders.hasShutDown(undefined);
});

test('a second answer is refused', () => {
  const orders = new OpenMembershipRequests();
  const host = new Asked();
  orders.give(host, GIVEN, () => undefined);
  host.waiting[0]?.(CLOSING);
  expect(() => host.waiting[0]?.(CLOSING)).toThrow('L2: an order gets only one answer');
});

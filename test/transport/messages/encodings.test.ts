/**
 * Whichever encoder, form of frame and decoder a peer message meets, it arrives as it was sent. The
 * generators do not compile while they lack a field or a type of message.
 */
import { assert, type IProperty } from 'fast-check';
import { test } from 'vitest';
import { CHOSEN } from '../../../src/transport/messages/chosen-messages.ts';
import { MEMBERSHIP } from '../../../src/transport/messages/membership-messages.ts';
import { ETCD_URL, PROBE } from '../../../src/transport/messages/probe-messages.ts';
import { SNAPSHOT } from '../../../src/transport/messages/snapshot-messages.ts';
import * as exchanges from './any-exchange.ts';
import * as messages from './any-message.ts';
import { arrives, areExchanged, ACCEPT_RUNS } from './encodings.ts';

test.for<[string, IProperty<unknown>, number]>([
  ['accept', arrives(messages.accept), ACCEPT_RUNS],
  ['promise', arrives(messages.promise), 100],
  ['forward', arrives(messages.forward), 300],
  ['forwarded', arrives(messages.forwarded), 100],
  ['answer', arrives(messages.forwarded.filter((one) => one.outcome.type === 'applied')), 800],
  ['other message', arrives(messages.other), 600],
  ['fetch of slots', areExchanged(CHOSEN, exchanges.chosen), 100],
  ['fetch of a snapshot', areExchanged(SNAPSHOT, exchanges.snapshot), 100],
  ['order', areExchanged(MEMBERSHIP, exchanges.membership), 100],
  ['probe', areExchanged(PROBE, exchanges.probe), 20],
  ['etcd URL', areExchanged(ETCD_URL, exchanges.etcdUrl), 20],
])('every %s arrives as it was sent', ([, holds, numRuns]) => {
  assert(holds, { numRuns });
});

/** The property test of the encodings finds planted bugs. */
import { check } from 'fast-check';
import { expect, test } from 'vitest';
import type * as frames from '../../../src/transport/signed-frame.ts';
import { importMutant } from '../../support/mutant.ts';
import {
  LONG_ACCEPT_WITHOUT_HOLDERS,
  LONG_FRAME_WITHOUT_LINEAGE,
} from '../../support/mutations.ts';
import * as messages from '../../transport/messages/any-message.ts';
import { arrives, ACCEPT_RUNS } from '../../transport/messages/encodings.ts';

test.for([
  { field: 'holders', mutation: LONG_ACCEPT_WITHOUT_HOLDERS },
  { field: 'lineage', mutation: LONG_FRAME_WITHOUT_LINEAGE },
])('a long accept that loses its $field is found', async ({ field, mutation }) => {
  const folders = ['transport', 'paxos', 'levels', 'notices', 'runtime', 'storage', 'kv'];
  const mutant = await importMutant<typeof frames>(
    [mutation],
    ['transport/signed-frame.ts'],
    folders,
  );
  const holds = arrives(messages.accept, mutant.verifyFrame);
  const { errorInstance } = check(holds, { numRuns: ACCEPT_RUNS, endOnFailure: true });
  expect(String(errorInstance)).toContain(field);
});

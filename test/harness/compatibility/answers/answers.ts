/** The same JSON requests go to a real etcd and, in turn, to each replica of Synod. */
import assert from 'node:assert/strict';
import type { JsonObject } from '../../../../src/client/json.ts';
import { findProgram } from '../programs.ts';
import { startSingleEtcd } from '../single-etcd.ts';
import { type Part, urlsOf } from '../sandbox.ts';
import { ALLOWED } from './differences.ts';
import { memberAt } from './gateway.ts';
import {
  compaction,
  comparisons,
  deletes,
  forms,
  puts,
  ranges,
  transactions,
} from './key-script.ts';
import { Pair } from './pair.ts';
import { sendRandomly } from './random-requests.ts';
import { del, get, nested, put } from './requests.ts';
import {
  cluster,
  elections,
  expiry,
  leases,
  locks,
  watches,
  watchStreams,
} from './stream-script.ts';

const SCRIPT = {
  puts,
  ranges,
  deletes,
  comparisons,
  transactions,
  'forms of JSON': forms,
  leases,
  'the end of leases': expiry,
  watches,
  'several watches on a stream': watchStreams,
  compaction,
  locks,
  elections,
  cluster,
};

const INVALID_ARGUMENT = 3;
const UNIMPLEMENTED = 12;

/** What etcd does and Synod refuses, with the code of the refusal. */
const REFUSED: readonly (readonly [what: string, path: string, JsonObject, code: number])[] = [
  ['a key above 1,536 bytes', 'kv/put', { key: 'k'.repeat(1537) }, INVALID_ARGUMENT],
  ['a read of such a key', 'kv/range', { key: 'k'.repeat(1537) }, INVALID_ARGUMENT],
  [
    'a put, and a delete without an end that holds its key',
    'kv/txn',
    { success: [put('b'), del('a', { range_end: '\0' })] },
    INVALID_ARGUMENT,
  ],
  [
    'a put and a delete of one key in two inner transactions',
    'kv/txn',
    { success: [nested({ success: [put('a')] }), nested({ success: [del('a')] })] },
    INVALID_ARGUMENT,
  ],
  ['a lease id of 2^53', 'lease/grant', { ID: `${2 ** 53}`, TTL: 60 }, INVALID_ARGUMENT],
  ['a negative lease id', 'lease/grant', { ID: -1, TTL: 60 }, INVALID_ARGUMENT],
  [
    'an old revision in a transaction that writes',
    'kv/txn',
    { success: [put('a'), get('b', { revision: 2 })] },
    UNIMPLEMENTED,
  ],
  ['a change of members', 'cluster/member/remove', { ID: 3 }, UNIMPLEMENTED],
];

export const ANSWERS: Part = {
  missing: () => ['etcd'].filter((name) => findProgram(name) === undefined),
  async run(sandbox) {
    const { checks, requests, seed } = sandbox.options;
    const etcd = await startSingleEtcd(sandbox.directory);
    sandbox.atEnd(() => etcd.stop());
    const pair = new Pair(etcd.url, urlsOf(await sandbox.startSynod()));
    const random = { [`at random, seed ${seed}`]: () => sendRandomly(pair, seed, requests) };
    for (const [name, send] of Object.entries({ ...SCRIPT, ...random })) {
      await checks.run(`answers as etcd, ${name}`, async () => {
        await send(pair);
        return pair.conclude();
      });
    }
    for (const [why, count] of pair.allowed) checks.note(`allowed ${count} times: ${ALLOWED[why]}`);
    for (const [what, path, request, code] of REFUSED) {
      await checks.run(`refuses, unlike etcd, ${what}`, async () => {
        assert.equal(memberAt((await pair.askSynod(path, request)).body, 'code'), code);
      });
    }
  },
};

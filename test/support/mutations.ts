/**
 * The changes that single tests plant in a copy of the source or of the build. They are kept here so
 * that `npm test` can check their quotations without running those tests. One that is planted in the
 * build must quote text that the compiler leaves as it is: part of one line, without types.
 */
import type { Mutation } from './mutant.ts';

function before(file: string, find: string, code: string): Mutation {
  return { file, find, replace: `${code}\n${find}` };
}

/** An acceptor accepts proposals below its promise. */
export const ACCEPTS_ALL: Mutation = {
  file: 'paxos/acceptor-conditions.ts',
  find: 'export function mayAccept(',
  replace: 'export function mayAccept() { return true; }\nfunction unused(',
};

/** The fast decoder drops the lease holders that a learner must wait for. */
export const LONG_ACCEPT_WITHOUT_HOLDERS: Mutation = {
  file: 'transport/messages/long-command.ts',
  find: 'holders !== undefined &&',
  replace: 'false &&',
};

/** The fast decoder drops the sender's history from the header. */
export const LONG_FRAME_WITHOUT_LINEAGE: Mutation = {
  file: 'transport/messages/long-command.ts',
  find: '...(lineage === undefined ? {} : { lineage }),',
  replace: '',
};

/** LevelDB acknowledges writes that are only in the page cache. */
export const SYNC_OFF: Mutation = {
  file: 'storage/database/level-database.ts',
  find: 'await batch.write({ sync });',
  replace: 'await batch.write({ sync: false });',
};

/** Every write fails after the first 40. */
export const WRITES_FAIL = before(
  SYNC_OFF.file,
  SYNC_OFF.find,
  "if ((globalThis.writes = (globalThis.writes ?? 0) + 1) > 40) throw new Error('IO error: planted');",
);

/** Two runs of a seed differ. */
export const FORGETS_SEED: Mutation = {
  file: '../test/harness/simulator/random.ts',
  find: 'this.#state = seed | 0;',
  replace: 'this.#state = (Math.random() * 1e9) | 0;',
};

export const HASH_WITHOUT_BALLOT: Mutation = {
  file: 'storage/state/state-meta.ts',
  find: 'timeMs, ballot, membership?.epoch',
  replace: 'timeMs, membership?.epoch',
};

export const STAMP_IGNORES_EPOCH: Mutation = {
  file: 'applier/stamp.ts',
  find: 'if (stamp.epoch !== mark.epoch) return stamp.epoch < mark.epoch;',
  replace: '',
};

export const REFUSAL_IGNORES_STAMP: Mutation = {
  file: 'replica/writes/forwarding.ts',
  find: 'if (!isSameStamp(stamp, request.sent.stamp)) return;',
  replace: '',
};

export const APPLIES_OWN_TIME: Mutation = {
  file: 'applier/applier.ts',
  find: 'timeMs,\n      wallMs',
  replace: 'timeMs: performance.now(), wallMs',
};

/** A rollback deletes the key of a held etcd lock. */
export const ROLLBACK_IGNORES_LEASE: Mutation = {
  file: 'cli/keys/undo/rollback.ts',
  find: "if (now?.lease !== undefined && !overwriteLeased) return 'leased';",
  replace: '',
};

/** An undo reverses the half of a transaction that its token may read. */
export const UNDO_IGNORES_RIGHTS: Mutation = {
  file: 'http/undo/plan-route.ts',
  find: 'await expectWithinRights(exchange, store, undo);',
  replace: '',
};

const IN_PUT = 'const lifetime = lifetimeOf(view, operation.lifetime, context, before);';
export const PUT_HANGS = before('kv/apply.ts', IN_PUT, 'for (;;) {}');
export const PUT_THROWS = before('kv/apply.ts', IN_PUT, 'null.value;');

export const TYPE_ERROR = before('kv/apply.ts', 'export function apply(', 'const n: string = 1;');
export const SYNTAX_ERROR: Mutation = { ...TYPE_ERROR, replace: 'export function (' };
export const MISSING_EXPORT: Mutation = {
  file: 'kv/apply.ts',
  find: 'export function applyToKey(',
  replace: 'export function other(',
};

/** The explorer tells machines apart by everything in them. */
export const WHOLE_NAMES: readonly Mutation[] = [
  {
    file: '../test/harness/explorer/core/step-table.ts',
    find: 'new Interner<Machine>(nameMachine)',
    replace: 'new Interner<Machine>(nameWhole)',
  },
  {
    file: '../test/harness/explorer/core/step-table.ts',
    find: 'const OWN_INPUTS:',
    replace: `const nameWhole = (machine: Machine): string => nameMachine(machine) + JSON.stringify(
  machine,
  (_, value) => (value instanceof Map || value instanceof Set ? [...value] : value),
);
const OWN_INPUTS:`,
  },
];

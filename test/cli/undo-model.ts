/** A model of undo and rollback, and the random histories that they are compared in. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, onTestFinished } from 'vitest';
import { rollback } from '../../src/cli/keys/undo/rollback.ts';
import { undo } from '../../src/cli/keys/undo/undo.ts';
import * as sessions from '../../src/cli/session.ts';
import { type Client, connect } from '../../src/client/client.ts';
import { buildHttpServer } from '../../src/http/server.ts';
import { ADMIN_RULES, type Rules } from '../../src/kv/access/rules.ts';
import { addToken, changeToken, textOf, turnOn } from '../http/access/tokens.ts';
import { startHttp } from '../http/http-fixture.ts';
import { run, tokenFileOf } from './undo-commands.ts';

export const REAL = { ...sessions, buildHttpServer, rollback, undo };
const KEYS = ['bank/a', 'web/a', 'web/b', 'web/c'];

const anyKey = fc.constantFrom(...KEYS);
const anyWrite = fc.record({
  key: anyKey,
  value: fc.constantFrom('x', 'y', undefined),
  lease: fc.constantFrom(undefined, undefined, 'live', 'revoked'),
});
const anyTransaction = fc.uniqueArray(anyWrite, {
  selector: ({ key }) => key,
  minLength: 1,
  maxLength: 3,
});
const anyCase = fc.record({
  history: fc.array(anyTransaction, { minLength: 2, maxLength: 5 }),
  ends: fc.tuple(fc.nat(), fc.nat()),
  command: fc.constantFrom('undo', 'rollback'),
  prefix: fc.constantFrom('', 'web/'),
  overwriteLeased: fc.boolean(),
  bankRight: fc.constantFrom('write', 'read', undefined),
  /** With a quota, the plan has another order. */
  hasQuota: fc.boolean(),
  usesLeases: fc.constantFrom(true, true, false),
  /** A key that gets a lease between the preview and the writes. */
  raced: fc.option(anyKey, { nil: undefined, freq: 2 }),
});

type Case = typeof anyCase extends fc.Arbitrary<infer Value> ? Value : never;
type Contents = Record<string, { value: string; lease: string | undefined } | undefined>;

/** One transaction writes in both prefixes and takes a lock. Every run reverses it in these ways. */
export const EXAMPLES = (['undo', 'rollback'] as const).flatMap((command) => {
  const writes = KEYS.map(
    (key) => ({ key, value: 'x', lease: key === 'web/a' ? 'live' : undefined }) as const,
  );
  const whole: Case = {
    history: [writes],
    ends: [0, 0],
    command,
    prefix: '',
    overwriteLeased: false,
    bankRight: undefined,
    hasQuota: true,
    usesLeases: true,
    raced: 'web/b',
  };
  const narrowed: Case = { ...whole, prefix: 'web/' };
  return [whole, narrowed, { ...narrowed, overwriteLeased: true }].map((one): [Case] => [one]);
});

interface Snapshot {
  readonly revision: number;
  readonly contents: Contents;
  readonly revisions: ReadonlyMap<string | undefined, number>;
}

async function snapshotOf({ kv }: Client): Promise<Snapshot> {
  const { items, revision } = await kv.range();
  const contents = Object.fromEntries(
    items.map(({ key, lease, value }) => [key, { value, lease }]),
  );
  return { revision, contents, revisions: new Map(items.map((item) => [item.key, item.revision])) };
}

/** Returns the states that the history went through, and the lease that is still alive. */
async function play(
  store: Client,
  { history }: Case,
): Promise<{ states: Snapshot[]; live: string }> {
  await store.kv.deleteRange({ prefix: '' }, { all: true });
  const grant = async (): Promise<string> => (await store.leases.grant('1h')).id;
  const leases = { live: await grant(), revoked: await grant() };
  const states = [await snapshotOf(store)];
  for (const writes of history) {
    const then = writes.map(({ key, lease, value }) =>
      value === undefined
        ? { op: 'delete', key }
        : { op: 'put', key, value, lease: lease && leases[lease] },
    );
    const { revision } = await store.kv.txn(JSON.stringify({ then }));
    if (revision !== states.at(-1)?.revision) states.push(await snapshotOf(store));
  }
  await store.leases.revoke(leases.revoked);
  return { states: [...states, await snapshotOf(store)], live: leases.live };
}

/** The model. `undone` are the states across the revisions to reverse, `later` those from then on. */
function predict(
  given: Case,
  undone: Snapshot[],
  later: Snapshot[],
  live: string,
): { status: number; contents: Contents } {
  const isChanged = (key: string, states: Snapshot[]): boolean =>
    new Set(states.map(({ revisions }) => revisions.get(key))).size > 1;
  const [before, contents] = [{ ...undone[0]?.contents }, { ...later.at(-1)?.contents }];
  const keys = KEYS.filter((key) => key.startsWith(given.prefix) && isChanged(key, undone));
  if (keys.includes('bank/a') && given.bankRight !== 'write') return { status: 7, contents };
  const differing = keys.filter((key) => !isDeepStrictEqual(before[key], contents[key]));
  const planned = differing
    .filter((key) => !isChanged(key, later))
    .filter((key) => contents[key]?.lease === undefined || given.overwriteLeased)
    .filter((key) => [undefined, given.usesLeases && live].includes(before[key]?.lease));
  for (const key of planned) contents[key] = before[key];
  if (planned.length > 0 && given.raced) contents[given.raced] = { value: 'raced', lease: live };
  const isWhole = differing.every((key) => isDeepStrictEqual(before[key], contents[key]));
  return { status: isWhole ? 0 : 4, contents };
}

function rulesOf({ bankRight, usesLeases }: Case): Rules {
  return [
    { allow: 'write', keys: 'web/' },
    { allow: usesLeases ? 'write' : 'read', leases: true },
    ...(bankRight === undefined ? [] : [{ allow: bankRight, keys: 'bank/' }]),
  ];
}

export async function propertyOf(code: typeof REAL): Promise<fc.IAsyncProperty<[Case]>> {
  const { replica, server, url } = await startHttp({ drainMs: 50 }, {}, code.buildHttpServer);
  onTestFinished(() => server.close());
  for (const name of ['root', 'user']) await addToken(replica, name, ADMIN_RULES);
  await turnOn(replica);
  const [store, tokenFile] = [connect(url, { token: textOf('root') }), tokenFileOf('user')];
  return fc.asyncProperty(anyCase, async (given) => {
    const { command, ends, overwriteLeased, prefix, raced } = given;
    await changeToken(replica, 'user', rulesOf(given));
    await store.quotas.set('web/', { maxKeys: 3, maxBytes: null });
    if (!given.hasQuota) await store.quotas.delete('web/');
    const { live, states } = await play(store, given);
    const newest = states.length - 1;
    const first = ends[0] % newest;
    const last = command === 'undo' ? newest - (ends[1] % (newest - first)) : newest;
    const [since = 0, to] = [first, last].map((at) => states[at]?.revision);
    const meanwhile = async () => raced && store.kv.put(raced, 'raced', { lease: live });
    const user = { endpoints: url, tokenFile, meanwhile, code };
    const said = await (command === 'undo'
      ? run(user, code.undo, `${since + 1}..${to}`, { prefix, overwriteLeased })
      : run(user, code.rollback, prefix, { to: `${since}`, overwriteLeased, all: prefix === '' }));
    const { contents } = await snapshotOf(store);
    expect({ status: Number(said[0]), contents }).toEqual(
      predict(given, states.slice(first, last + 1), states.slice(last), live),
    );
    expect(said).toMatch(/^0: .*\nok\t|^4: .*\nincomplete\t|^7: (?!.*(bank|again)).*rights/s);
  });
}

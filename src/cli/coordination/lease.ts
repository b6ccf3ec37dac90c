/** `synod lease`: manages leases, whose keys are deleted unless the lease is renewed. */
import type { LeaseJson } from '../../client/routes/leases.ts';
import type { Call } from '../command-tree.ts';
import { apiDuration } from '../../client/item.ts';
import { parseDuration, parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { shownKey } from '../keys/key-argument.ts';
import type { Output } from '../output.ts';

const HEAD = ['LEASE', 'TTL', 'ENDS IN', 'LOCK', 'KEYS'];

export async function grant({
  args,
  options,
  session,
}: Call<{ readonly id?: string }>): Promise<void> {
  const id = options.id === undefined ? undefined : `${parseWhole('--id', options.id, 1)}`;
  const ttl = apiDuration(parseDuration('TTL', args[0] ?? ''));
  const write = { undone: 'no lease was granted', check: ['lease', 'show'] };
  const lease = await session.write(write, ({ leases }, call) =>
    leases.grant(ttl, { id, ...call }),
  );
  session.out.line(session.isJson ? JSON.stringify(lease) : lease.id);
}

export async function renew({ args: [id = ''], session }: Call<object>): Promise<void> {
  const write = { undone: 'not renewed', check: ['lease', 'show', id] };
  const lease = await noLease(id, () =>
    session.write(write, ({ leases }, call) => leases.keepAlive(id, call)),
  );
  const { out, isJson } = session;
  out.line(isJson ? JSON.stringify(lease) : out.duration(lease.remaining));
}

export async function revoke({ args: [id = ''], session }: Call<object>): Promise<void> {
  const write = { undone: 'not revoked', check: ['lease', 'show', id] };
  const ended = await noLease(id, () =>
    session.write(write, ({ leases }, call) => leases.revoke(id, call)),
  );
  if (session.isJson) return session.out.json(ended);
  session.out.line(`${ended.deleted} ${ended.deleted === 1 ? 'key' : 'keys'} deleted`);
}

export async function show({ args: [id], session }: Call<object>): Promise<void> {
  const { isJson, out } = session;
  if (id !== undefined) {
    const lease = await noLease(id, () => session.read(({ leases }, call) => leases.get(id, call)));
    return isJson ? out.json(lease) : out.table(HEAD, [rowOf(lease, out)]);
  }
  let hasHead = true;
  for await (const { items } of session.pages(({ leases }, call) => leases.list(call))) {
    const rows = items.map((lease) => rowOf(lease, out));
    if (isJson) for (const lease of items) out.json(lease);
    else out.table(HEAD, rows, { hasHead });
    hasHead = false;
  }
}

async function noLease<T>(id: string, request: () => Promise<T>): Promise<T> {
  if (id === '') throw new UsageError('the id of the lease is missing');
  try {
    return await request();
  } catch (error) {
    const reason = error instanceof CommandError ? error.cause : error;
    if (!(reason instanceof Error && 'code' in reason && reason.code === 'lease_expired')) {
      throw error;
    }
    throw new CommandError(EXIT.noKey, `there is no lease ${id}: it has ended, or never existed`);
  }
}

function rowOf(lease: LeaseJson, out: Output): readonly string[] {
  const { id, keys, lock = '', more, remaining, ttl } = lease;
  const names = keys.map(shownKey);
  const all = more === true ? [...names, '...'] : names;
  return [id, out.duration(ttl), out.duration(remaining), lock, all.join(' ')];
}

/** `synod lease`: keys that live only as long as somebody renews them. */
import { type JsonObject, listIn, numberIn, objectOf, textIn } from '../../client/json.ts';
import type { Call } from '../command-tree.ts';
import { apiDuration } from '../../client/item.ts';
import { parseDuration, parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { shownKey } from '../keys/key-argument.ts';
import type { Output } from '../output.ts';
import type { Write } from '../session.ts';

const LEASES = '/v1/leases';
const HEAD = ['LEASE', 'TTL', 'ENDS IN', 'LOCK', 'KEYS'];

export async function grant({
  args,
  options,
  session,
}: Call<{ readonly id?: string }>): Promise<void> {
  const id = options.id === undefined ? undefined : `${parseWhole('--id', options.id, 1)}`;
  const ttl = apiDuration(parseDuration('TTL', args[0] ?? ''));
  const answer = await session.write('POST', LEASES, {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ ttl, id }),
    undone: 'no lease was granted',
  });
  session.out.line(session.isJson ? answer.text : textIn(objectOf(answer.json()), 'id'));
}

export async function renew(call: Call<object>): Promise<void> {
  const { json, text } = await changeLease(call, 'POST', '/keepalive', 'not renewed');
  const { out, isJson } = call.session;
  out.line(isJson ? text : out.duration(textIn(json, 'remaining')));
}

export async function revoke(call: Call<object>): Promise<void> {
  const { json, text } = await changeLease(call, 'DELETE', '', 'not revoked');
  const { out, isJson } = call.session;
  const deleted = numberIn(json, 'deleted');
  out.line(isJson ? text : `${deleted} ${deleted === 1 ? 'key' : 'keys'} deleted`);
}

export async function show({ args, session }: Call<object>): Promise<void> {
  const { isJson, out } = session;
  const [id] = args;
  if (id !== undefined) {
    const answer = await noLease(id, () => session.read(pathOf(id)));
    return isJson ? out.line(answer.text) : out.table(HEAD, [rowOf(objectOf(answer.json()), out)]);
  }
  let hasHead = true;
  for await (const page of session.pages(LEASES)) {
    const leases = listIn(page, 'items');
    if (isJson) for (const lease of leases) out.json(lease);
    else
      out.table(
        HEAD,
        leases.map((lease) => rowOf(objectOf(lease), out)),
        { hasHead },
      );
    hasHead = false;
  }
}

async function changeLease(
  { args, session }: Call<object>,
  method: string,
  action: string,
  undone: Write['undone'],
): Promise<{ readonly json: JsonObject; readonly text: string }> {
  const [id = ''] = args;
  const check = ['lease', 'show', id];
  const answer = await noLease(id, () =>
    session.write(method, `${pathOf(id)}${action}`, { undone, check }),
  );
  return { json: objectOf(answer.json()), text: answer.text };
}

async function noLease<T>(id: string, request: () => Promise<T>): Promise<T> {
  try {
    return await request();
  } catch (error) {
    const reason = error instanceof CommandError ? error.cause : error;
    if (!(reason instanceof Error && 'code' in reason && reason.code === 'lease_expired')) {
      throw error;
    }
    throw new CommandError(EXIT.noKey, `there is no lease ${id}: it has ended, or never was`);
  }
}

function pathOf(id: string): string {
  if (id === '') throw new UsageError('the id of the lease is missing');
  return `${LEASES}/${encodeURIComponent(id)}`;
}

function rowOf(lease: JsonObject, out: Output): readonly string[] {
  const { id, keys, lock = '', more, remaining, ttl } = lease;
  const names = (Array.isArray(keys) ? keys : []).map(shownKey);
  const all = more === true ? [...names, '...'] : names;
  return [String(id), out.duration(ttl), out.duration(remaining), String(lock), all.join(' ')];
}

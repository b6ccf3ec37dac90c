/** `synod quota`: limits on the keys and bytes below a prefix. */
import { bytesOf, fromBase64 } from '../../client/bytes.ts';
import type { Key } from '../../client/names.ts';
import type { Quota, QuotaLimits } from '../../client/routes/quotas.ts';
import { UsageError } from '../../process/exit-status.ts';
import type { Call, MatchOption } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { prefixArgument, type PrefixOptions, shownKey } from '../keys/key-argument.ts';
import { noteStraySpace } from '../keys/meant-prefix.ts';
import type { Session } from '../session.ts';
import { limitText, parseSize } from '../sizes.ts';

export interface LimitOptions extends PrefixOptions, MatchOption {
  readonly ifAbsent?: boolean;
  readonly keys?: string;
  readonly bytes?: string;
}

const HEAD = ['PREFIX', 'KEYS', 'MAX KEYS', 'BYTES', 'MAX BYTES', 'USED', 'ETAG'];
const CHECK = ['quota'];
const NONE = 'none';
const ONLY_MEASURES =
  'Without a limit, the quota only measures the usage; "synod quota delete" removes it.';
const NO_WILDCARD =
  'Warning: * is not a wildcard, so this quota counts only keys that contain it. If you meant a pattern, delete the quota, and set one on the text before the *.';

export async function listQuotas({ session }: Call<object>): Promise<void> {
  const listed = await session.read(({ quotas }, call) => quotas.list(call));
  if (session.isJson) return session.out.json(listed);
  if (listed.quotas.length === 0) return session.out.note('No quota applies to your keys.');
  showQuotas(session, listed.quotas);
}

export async function setQuota(command: Call<LimitOptions>): Promise<void> {
  const { session } = command;
  const prefix = prefixArgument(command.args[0], command.options);
  const limits = limitsOf(command.options);
  const { ifAbsent, ifMatch } = command.options;
  if (ifAbsent === true && ifMatch !== undefined)
    throw new UsageError('--if-absent and --if-match cannot both hold: give one of them');
  const changed = await session.write({ undone: 'not set', check: CHECK }, ({ quotas }, call) =>
    quotas.set(prefix, limits, { ...call, ifAbsent, ifMatch }),
  );
  // The quota is set, so a failure to read its usage must not fail the command.
  const quota = await quotaOn(session, prefix).catch(() => undefined);
  if (session.isJson) session.out.json(changed);
  else if (quota === undefined)
    session.out.line(`the quota is set; "${session.out.command('quota')}" shows its usage`);
  else showQuotas(session, [quota]);
  if (quota?.maxKeys === null && quota.maxBytes === null)
    session.out.note(session.out.advice(ONLY_MEASURES));
  if (quota !== undefined && isExceeded(quota))
    session.out.note('Warning: the usage is above the quota, so writes that add to it fail.');
  if (command.args[0]?.includes('*') === true) session.out.note(NO_WILDCARD);
  noteStraySpace(session, command.args[0] ?? '', 'delete the quota, and set one without the space');
}

export async function deleteQuota(command: Call<MatchOption & PrefixOptions>): Promise<void> {
  const { session } = command;
  const prefix = prefixArgument(command.args[0], command.options);
  const deleted = await session.write({ undone: 'not deleted', check: CHECK }, ({ quotas }, call) =>
    quotas.delete(prefix, { ...call, ifMatch: command.options.ifMatch }),
  );
  if (session.isJson) return session.out.json(deleted);
  session.out.line('the quota was deleted; its keys stay');
}

function limitsOf({ bytes, keys }: LimitOptions): Partial<QuotaLimits> {
  if (keys === undefined && bytes === undefined)
    throw new UsageError('a quota needs a limit, such as --keys 10000 or --bytes 100MiB');
  return {
    ...(keys !== undefined && { maxKeys: keys === NONE ? null : parseWhole('--keys', keys) }),
    ...(bytes !== undefined && { maxBytes: bytes === NONE ? null : parseSize('--bytes', bytes) }),
  };
}

async function quotaOn(session: Session, wanted: Key): Promise<Quota | undefined> {
  const listed = await session.read(({ quotas }, call) => quotas.list(call));
  const bytes = Buffer.from(bytesOf(wanted));
  return listed.quotas.find(({ prefix, prefix64 = '' }) =>
    bytes.equals(bytesOf(prefix ?? fromBase64(prefix64))),
  );
}

function showQuotas({ out }: Session, quotas: readonly Quota[]): void {
  const rows = quotas.map(({ bytes, etag, keys, maxBytes, maxKeys, prefix, prefix64 }) => {
    const size = (count: number): string =>
      out.isTerminal ? limitText(count, maxBytes ?? 0) : `${count}`;
    return [
      prefix === '' ? '(all keys)' : out.name(shownKey({ key: prefix, key64: prefix64 })),
      `${keys}`,
      `${maxKeys ?? NONE}`,
      size(bytes),
      maxBytes === null ? NONE : size(maxBytes),
      `${Math.max(percentOf(keys, maxKeys), percentOf(bytes, maxBytes))}%`,
      etag,
    ];
  });
  out.table(HEAD, rows);
}

function percentOf(used: number, max: number | null): number {
  return max === 0 ? 100 * Math.sign(used) : Math.floor((100 * used) / (max ?? Infinity));
}

function isExceeded({ bytes, keys, maxBytes, maxKeys }: Quota): boolean {
  return keys > (maxKeys ?? Infinity) || bytes > (maxBytes ?? Infinity);
}

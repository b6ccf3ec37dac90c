/** Options that several writes share. */
import { encodeName } from '../../client/names.ts';
import { apiDuration } from '../../client/item.ts';
import { parseDuration, parseWhole } from '../durations.ts';
import { UsageError } from '../../process/exit-status.ts';

export interface WriteOptions {
  readonly ifRevision?: string;
  readonly ifAbsent?: boolean;
  /** `NAME=NUMBER`, as `synod lock` gives it to its command. */
  readonly fence?: string;
  readonly idempotencyKey?: string;
}

type Headers = Readonly<Record<string, string | undefined>>;

export function conditionHeaders({ fence, ifAbsent, ifRevision }: WriteOptions): Headers {
  if (ifAbsent === true && ifRevision !== undefined) {
    throw new UsageError('--if-absent and --if-revision contradict each other');
  }
  const revision = ifRevision === undefined ? undefined : parseWhole('--if-revision', ifRevision);
  return {
    ...fenceHeader(fence),
    ...((ifAbsent === true || revision === 0) && { 'if-none-match': '*' }),
    ...(revision !== undefined && revision > 0 && { 'if-match': `"${revision}"` }),
  };
}

export function fenceHeader(fence: string | undefined): Headers {
  if (fence === undefined) return {};
  const [, name, number] = /^(.+)=(\d+)$/s.exec(fence) ?? [];
  if (name !== undefined) return { fence: `${encodeName(name)}=${number}` };
  throw new UsageError(`--fence: "${fence}" is not NAME=NUMBER`);
}

/** As the API writes it. */
export function ttlQuery(ttl: string | undefined): { readonly ttl?: string } {
  return ttl === undefined ? {} : { ttl: apiDuration(parseDuration('--ttl', ttl)) };
}

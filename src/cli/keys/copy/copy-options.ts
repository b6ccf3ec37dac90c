/** Parses the `synod import` options for copying from a running etcd or Consul. */
import { UsageError } from '../../../process/exit-status.ts';
import { readNamed } from '../../input.ts';
import { readTlsFiles } from '../../tls-files.ts';
import type { EtcdUser } from './etcd-source.ts';
import type { Source, SourcePlace } from './source.ts';

export interface CopyOptions {
  readonly fromEtcd?: string;
  readonly fromConsul?: string;
  readonly fromUser?: string;
  readonly fromPasswordFile?: string;
  readonly fromTokenFile?: string;
  readonly fromCacert?: string;
  readonly fromCert?: string;
  readonly fromKey?: string;
  readonly prefix?: string;
  readonly leased?: string;
  readonly overwrite?: boolean;
  readonly allowEmpty?: boolean;
  readonly skipTooLarge?: boolean;
  readonly keepRevision?: boolean;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** Validates the options and creates the source, without connecting yet. */
export async function sourceOf(options: CopyOptions, timeoutMs: number): Promise<Source> {
  const { fromConsul, fromEtcd, fromPasswordFile, fromTokenFile, fromUser, leased } = options;
  if (fromEtcd !== undefined && fromConsul !== undefined) {
    throw new UsageError('give --from-etcd or --from-consul, not both');
  }
  if (fromEtcd !== undefined) {
    if (fromTokenFile !== undefined) {
      throw new UsageError('--from-token-file is for Consul; etcd takes --from-user');
    }
    if (leased !== undefined) throw new UsageError("etcd's leases are copied: leave out --leased");
    if (options.allowEmpty === true)
      throw new UsageError('--allow-empty is for Consul: leave it out');
    const place = { ...sourceAddress('--from-etcd', fromEtcd, options), timeoutMs };
    const { EtcdSource } = await import('./etcd-source.ts');
    return new EtcdSource(place, userOf(options));
  }
  if (fromUser !== undefined || fromPasswordFile !== undefined) {
    throw new UsageError('a user and a password are for etcd; Consul takes --from-token-file');
  }
  if (leased !== undefined && leased !== 'skip' && leased !== 'keep')
    throw new UsageError(`--leased: with Consul, write skip or keep, not "${leased}"`);
  const place = { ...sourceAddress('--from-consul', fromConsul ?? '', options), timeoutMs };
  const { ConsulSource } = await import('./consul-source.ts');
  const token = fromTokenFile === undefined ? undefined : tokenIn(fromTokenFile);
  return new ConsulSource(place, token, { leased, allowsEmpty: options.allowEmpty === true });
}

function sourceAddress(
  option: string,
  text: string,
  options: CopyOptions,
): Omit<SourcePlace, 'timeoutMs'> {
  const url = URL.parse(text) ?? undefined;
  if (text.includes('@'))
    throw new UsageError(`${option}: the URL must not hold a user or a password`);
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`) {
    const example = `http://127.0.0.1:${option === '--from-etcd' ? 2379 : 8500}`;
    throw new UsageError(
      `${option}: "${text}" is not the URL of one server; write it like ${example}`,
    );
  }
  const { fromCacert: cacert, fromCert: cert, fromKey: key } = options;
  const tls = readTlsFiles({ cacert, cert, key }, '--from-');
  if (url.protocol === 'http:' && Object.keys(tls).length > 0) {
    throw new UsageError(`${option}: certificates need a URL that begins with https://`);
  }
  return { url, tls };
}

function userOf({ fromPasswordFile: file, fromUser: name }: CopyOptions): EtcdUser | undefined {
  if (name === undefined && file === undefined) return undefined;
  if (name === undefined || file === undefined) {
    throw new UsageError('--from-user and --from-password-file must be given together');
  }
  return { name, password: readNamed('--from-password-file', file).replace(/\r?\n$/, '') };
}

function tokenIn(file: string): string {
  const token = readNamed('--from-token-file', file).trim();
  if (/^[!-~]+$/.test(token)) return token;
  throw new UsageError(
    `--from-token-file: ${file} is not a token file: a token is ASCII without whitespace`,
  );
}

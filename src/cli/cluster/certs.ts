/** `synod certs`: issues TLS certificates for replicas and clients. */
import { makeCertificates } from '../../certificates/certificate-issuing.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';

export interface CertsOptions {
  readonly host?: readonly string[];
  readonly name?: string;
  readonly user?: string;
  readonly days?: string;
  readonly force?: boolean;
}

export async function certs({ args, options, session }: Call<CertsOptions>): Promise<void> {
  const { out } = session;
  if (args[0] === '-') throw new UsageError('certificates are several files: name a folder, not -');
  const { user } = options;
  if (user !== undefined && (options.host ?? options.name) !== undefined) {
    throw new UsageError('--user makes the certificate of a client: leave out --host and --name');
  }
  const made = await makeCertificates(args[0] ?? '', {
    hosts: options.host ?? [],
    name: options.name,
    user,
    days: options.days === undefined ? undefined : parseWhole('--days', options.days, 1),
    mayReplace: options.force,
  });
  if (made.type === 'refused') throw new UsageError(made.problem);
  if (made.type === 'exists') {
    throw new CommandError(EXIT.failed, `${made.file} exists`, [
      ...(user === undefined ? ['make one with another name:  --name replica-2'] : []),
      user === undefined ? 'or replace it:               --force' : 'replace it:  --force',
    ]);
  }
  if (session.isJson) return out.json(made);
  out.pairs(made.files.map(({ path, purpose }) => [path, purpose]));
  out.note(
    `For ${user ?? made.hosts.join(', ')}, until ${made.validUntil.toISOString().slice(0, 10)}.`,
  );
}

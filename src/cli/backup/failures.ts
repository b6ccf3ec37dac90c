/**
 * Gives the errors of `src/backup` their exit statuses, and hints that name flags. Every command
 * loads this file, so it imports only small modules.
 */
import { tmpdir } from 'node:os';
import { BackupError, type BackupProblem } from '../../backup/backup-error.ts';
import { EncryptionError } from '../../backup/encryption-error.ts';
import { StoreError } from '../../backup/stores/object-store.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';

const NAME_IDENTITY = 'name the file with its private key:  --identity FILE';

/** Installed units do not restart after status 2, so it is for what a restart cannot cure. */
const PROBLEMS: Readonly<Record<BackupProblem, readonly [status: number, ...hints: string[]]>> = {
  interrupted: [EXIT.notDone],
  'other-cluster': [
    EXIT.usage,
    'a new or restored cluster needs a new archive: name another path',
    'with systemd, change BACKUP_ARGUMENTS in /etc/synod/client.env, and restart the service',
    'with Compose or Helm, see docs/guide/containers.md',
  ],
  'other-history': [
    EXIT.usage,
    'keep this archive, which has the lost writes, and begin a new one at another path',
  ],
  'other-recipients': [
    EXIT.usage,
    'give the same --encrypt-to as before, or begin a new archive at another path',
  ],
  'unfit-recipients': [EXIT.usage, 'each --encrypt-to names one recipient'],
  'needs-identity': [EXIT.usage, NAME_IDENTITY],
  'bad-manifest': [EXIT.failed],
  'no-source': [EXIT.failed, 'name a backup, or the folder that has archive.json'],
  'data-directory': [
    EXIT.failed,
    'it is a data directory; this makes a backup of it:  synod recover --dir DIR --backup FILE',
  ],
  'several-sources': [EXIT.usage],
  'only-one-moment': [
    EXIT.usage,
    'to choose a moment, name an archive from "synod backup --follow"',
  ],
  'not-restorable': [EXIT.failed, '"synod backup verify" shows the periods that can be restored'],
  'ambiguous-time': [
    EXIT.failed,
    'name a revision; "synod get KEY --from SOURCE --to REVISION" shows what it has',
  ],
  'no-scratch-space': [
    EXIT.failed,
    `this also needs space in ${tmpdir()}; TMPDIR names another folder`,
  ],
};

/** Returns any other error unchanged. */
export function backupFailure(error: unknown): unknown {
  if (error instanceof BackupError) return problemFailure(error);
  if (error instanceof StoreError) return storeFailure(error);
  if (error instanceof EncryptionError) return encryptionFailure(error);
  return error;
}

function problemFailure({ hints, instead, message, problem }: BackupError): CommandError {
  const [status, ...advice] = PROBLEMS[problem];
  const all = [
    ...hints,
    ...instead.map(({ revision, text }) => `${text}:  --to ${revision}`),
    ...advice,
  ];
  return status === EXIT.usage
    ? new UsageError(message, ...all)
    : new CommandError(status, message, all);
}

function storeFailure(error: StoreError): CommandError {
  const { hints, kind, message } = error;
  if (kind === 'misconfigured') return new UsageError(message, ...hints);
  const mayPass = kind === 'unavailable' || kind === 'full';
  return new CommandError(mayPass ? EXIT.notDone : EXIT.failed, message, hints, error);
}

function encryptionFailure({ kind, message }: EncryptionError): UsageError {
  if (kind === 'no-identity') return new UsageError(message, NAME_IDENTITY);
  if (kind === 'bad-private-key') return new UsageError(`--identity: ${message}`);
  return kind === 'bad-recipient'
    ? new UsageError(
        '--encrypt-to needs a public key of age, which begins with age1',
        'this prints it:  age-keygen -y FILE',
      )
    : new UsageError(
        '--identity needs a file from age-keygen, with a line that begins with AGE-SECRET-KEY-',
        'if that file has a passphrase:  --identity <(age -d FILE)',
      );
}
